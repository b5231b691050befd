/**
 * Zab's discovery phase, and the quorum that ends synchronization. An *epoch* is one leader's term. A quorum promises
 * to reject all earlier leaders and then persists the new leader's history. After that, the epoch belongs to this
 * leader alone, and the history that it started with cannot be lost.
 *
 *     learner (follower or observer)           leader
 *     FOLLOWERINFO: its accepted epoch    →    `getEpochToPropose`     picks an epoch above all accepted ones
 *     `acceptEpoch`                       ←    `negotiateEpoch`        LEADERINFO: proposes that epoch
 *     ACKEPOCH: its promise and history   →    `waitForEpochAck`       checks that no history is more recent
 *     ACK of NEWLEADER (chapter 16)       →    `waitForNewLeaderAck`   the leader may extend the history
 *
 * Each step completes when a quorum has taken it. The leader takes the steps too, and counts like any other server. A
 * learner that connects later takes the same steps without waiting.
 *
 * Every server keeps two epochs on disk (epochs.ts). Its *accepted* epoch is the highest that it has promised to join,
 * and its *current* epoch is that of the last leader whose history it has persisted. The leader already has its own
 * history, so it sets its current epoch at the end of discovery, while a learner does so after NEWLEADER.
 *
 * Invariants: no epoch has two leaders, and every epoch starts with all writes that were acknowledged in earlier ones.
 *
 * @apache server.quorum.Leader#getEpochToPropose, server.quorum.Leader#waitForEpochAck, server.quorum.Learner#registerWithLeader
 */
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { decodePacket, encodePacket, unexpectedPacket } from '#29-zab/channel/packet-codec.js';
import { ChannelError, type QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { Epochs } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { type AckEpochPacket, NO_PACKET_ZXID, PacketType } from '#29-zab/quorum-packets.js';
import type { Database } from '#32-storage/database.js';

/** How recent a server's history is: its current epoch and its last zxid. */
export interface StateSummary {
  readonly epoch: bigint;
  readonly zxid: Zxid;
}

/** The part of the connection that discovery uses. */
type HandshakeChannel = Pick<QuorumChannel, 'readPacket' | 'send'>;

/** Waits until a quorum of servers has reached a step. */
export class QuorumBarrier {
  /** Resolves when a quorum has reached the step, and stays resolved for servers that arrive later. */
  readonly complete: Promise<void>;
  /** Whether `complete` has been resolved. */
  isComplete = false;
  private readonly verifier: QuorumVerifier;
  private readonly ids = new Set<ServerId>();
  /** Resolves `complete`. */
  private resolveComplete!: () => void;

  constructor(verifier: QuorumVerifier) {
    this.verifier = verifier;
    this.complete = new Promise((resolve) => {
      this.resolveComplete = resolve;
    });
  }

  /**
   * Records that a server has reached the step, and releases the waiting servers once they form a quorum.
   * @param onQuorum runs just before they are released. Callers persist an epoch in it, so if it throws, the barrier
   * stays closed and no packet announces an epoch that a crash could undo
   * @lab 29.1
   */
  add(id: ServerId, onQuorum: () => void = () => {}): void {
    this.ids.add(id);
    if (this.isComplete || !this.verifier.containsQuorum(this.ids)) return;
    onQuorum();
    this.isComplete = true;
    this.resolveComplete();
  }
}

interface NewEpochDependencies extends Pick<EnsembleMember, 'epochs' | 'verifier'> {
  readonly database: Pick<Database, 'lastAppendedZxid'>;
}

/** The leader's side. */
export class NewEpoch {
  private readonly epochs: Epochs;
  /** The leader's history at the start of discovery. */
  private readonly leaderStateSummary: StateSummary;
  private readonly learnerInfos: QuorumBarrier;
  private readonly epochAcks: QuorumBarrier;
  private readonly newLeaderAcks: QuorumBarrier;
  /** The highest epoch accepted by the leader or by any server that has connected. */
  private maxAcceptedEpoch: bigint;

  constructor({ epochs, database, verifier }: NewEpochDependencies) {
    this.epochs = epochs;
    // Set here, because other servers may reach the barrier before the leader does.
    this.maxAcceptedEpoch = epochs.accepted;
    this.leaderStateSummary = { epoch: epochs.current, zxid: database.lastAppendedZxid };
    this.learnerInfos = new QuorumBarrier(verifier);
    this.epochAcks = new QuorumBarrier(verifier);
    this.newLeaderAcks = new QuorumBarrier(verifier);
  }

  /**
   * Chooses the new epoch once a quorum has connected: the highest epoch that any of these servers has accepted, plus
   * one. Every established epoch was accepted by a quorum, which overlaps this one, so the new epoch is above them all.
   * @param acceptedEpoch the highest epoch that the connecting server has accepted
   * @throws {DiskError} (as a rejection)
   * @lab 29.2
   */
  async getEpochToPropose(id: ServerId, acceptedEpoch: bigint): Promise<bigint> {
    if (acceptedEpoch > this.maxAcceptedEpoch) this.maxAcceptedEpoch = acceptedEpoch;
    // The leader accepts the epoch itself, on disk, before it proposes it. A latecomer cannot change it.
    this.learnerInfos.add(id, () => this.epochs.setAccepted(this.maxAcceptedEpoch + 1n));
    await this.learnerInfos.complete;
    return this.epochs.accepted;
  }

  /**
   * Counts a server's promise (ACKEPOCH), and waits until a quorum has promised without being ahead of the leader.
   * Every committed transaction is on some server of that quorum, so the leader has them all, and makes the new epoch
   * its current one. A server that is ahead is rejected, because synchronizing it could erase a committed write.
   * @param stateSummary the server's history; null if it had already accepted this epoch. Such a server waits but is
   * not counted, because another leader may have counted it
   * @throws {ChannelError | DiskError} (as a rejection) a `ChannelError` if the server is ahead of the leader
   * @lab 29.3
   */
  async waitForEpochAck(id: ServerId, stateSummary: StateSummary | null): Promise<void> {
    // After the quorum, no history needs checking, because whatever that quorum lacks was never committed.
    if (stateSummary !== null && !this.epochAcks.isComplete) {
      if (isMoreRecent(stateSummary, this.leaderStateSummary)) {
        throw new ChannelError(
          `is ahead of the leader: it has ${formatStateSummary(stateSummary)}, the leader has ${formatStateSummary(this.leaderStateSummary)}`,
        );
      }
      this.epochAcks.add(id, () => this.epochs.setCurrent(this.epochs.accepted));
    }
    await this.epochAcks.complete;
  }

  /**
   * The leader's side of discovery with one learner: proposes the new epoch in a LEADERINFO, and reads the ACKEPOCH.
   * @param acceptedEpoch the epoch from the learner's FOLLOWERINFO
   * @returns the new epoch, and the learner's last zxid, from which synchronization starts
   * @throws {ChannelError | DiskError} (as a rejection) a `ChannelError` if the connection closes, or the learner sends
   * another packet or is ahead of the leader
   * @lab 29.4
   */
  async negotiateEpoch(
    channel: HandshakeChannel,
    id: ServerId,
    acceptedEpoch: bigint,
  ): Promise<{ readonly epoch: bigint; readonly lastZxid: Zxid }> {
    const epoch = await this.getEpochToPropose(id, acceptedEpoch);
    channel.send(encodePacket({ type: PacketType.leaderInfo, epoch }));
    const reply = decodePacket(await channel.readPacket(), 'learner');
    if (reply.type !== PacketType.ackEpoch) throw unexpectedPacket(reply, PacketType.ackEpoch);
    // Synchronization can make the learner discard transactions, so it has to wait for the promises of a quorum.
    await this.waitForEpochAck(id, toStateSummary(reply));
    return { epoch, lastZxid: reply.lastZxid };
  }

  /**
   * Records that a server has persisted the leader's history.
   * @returns resolves once a quorum has. The history can then no longer be lost, and the leader may extend it
   */
  waitForNewLeaderAck(id: ServerId): Promise<void> {
    this.newLeaderAcks.add(id);
    return this.newLeaderAcks.complete;
  }
}

/**
 * Histories are ordered as in the election: by current epoch, then by last zxid.
 *
 * @lab 29.3 helper
 */
const isMoreRecent = (summary: StateSummary, other: StateSummary): boolean =>
  summary.epoch > other.epoch || (summary.epoch === other.epoch && summary.zxid > other.zxid);

const formatStateSummary = ({ epoch, zxid }: StateSummary): string => `epoch ${epoch} and zxid 0x${hex(zxid)}`;

/**
 * The history that an ACKEPOCH reports; null if the learner had already accepted the epoch, or reports the zxid -1, as
 * an Apache server does after it has lost its disk.
 */
function toStateSummary({ currentEpoch, lastZxid }: AckEpochPacket): StateSummary | null {
  return currentEpoch === null || lastZxid === NO_PACKET_ZXID ? null : { epoch: currentEpoch, zxid: lastZxid };
}

/**
 * The learner's side of discovery: answers the leader's LEADERINFO with an ACKEPOCH, the promise never to follow a
 * leader of an earlier epoch. Once a quorum has promised, no earlier leader can get a new proposal committed. The
 * ACKEPOCH also reports how recent this server's history is: its current epoch and `lastZxid`.
 * @param lastZxid the last transaction that this server has, or wants to keep
 * @returns the new epoch
 * @throws {ChannelError | DiskError} (as a rejection) a `ChannelError` if the connection closes, or the leader sends
 * another packet or an epoch below the accepted one
 * @lab 29.5
 */
export async function acceptEpoch(channel: HandshakeChannel, epochs: Epochs, lastZxid: Zxid): Promise<bigint> {
  const packet = decodePacket(await channel.readPacket(), 'leader');
  if (packet.type !== PacketType.leaderInfo) throw unexpectedPacket(packet, PacketType.leaderInfo);
  const { epoch } = packet;
  const { accepted, current } = epochs;
  if (epoch < accepted) {
    throw new ChannelError(`proposed epoch ${epoch}, but this server has already accepted epoch ${accepted}`);
  }
  // Persist the promise before sending it, so that a crash cannot undo it.
  if (epoch > accepted) epochs.setAccepted(epoch);
  // Two prospective leaders can choose the same epoch. A repeated promise is marked with null and is not counted, so at
  // most one of them gets a quorum.
  const currentEpoch = epoch > accepted ? current : null;
  channel.send(encodePacket({ type: PacketType.ackEpoch, lastZxid, currentEpoch }));
  return epoch;
}
