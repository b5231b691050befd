/**
 * Zab's discovery phase, and the quorum that ends synchronization. A quorum promises to reject all earlier leaders and
 * then persists the new leader's history. After that, the epoch belongs to this leader alone, and the history that it
 * started with cannot be lost.
 *
 *     learner                                  leader
 *     FOLLOWERINFO: its accepted epoch    →    `getEpochToPropose`     picks an epoch above all accepted ones
 *     `acceptEpoch`                       ←    `negotiateEpoch`        LEADERINFO: proposes that epoch
 *     ACKEPOCH: its promise and history   →    `waitForEpochAck`       checks that no history is more recent
 *     ACK of NEWLEADER (chapter 16)       →    `waitForNewLeaderAck`   the leader may extend the history
 *
 * Each step completes when a quorum has taken it. The leader takes the steps too, and counts like any other server. A
 * learner that connects later takes the same steps without waiting. The leader already has its own history, so it sets
 * its current epoch at the end of discovery, while a learner does so after NEWLEADER.
 *
 * Writing an epoch file blocks the server for two fsyncs, so a server avoids writes that change nothing. If a write
 * fails, the call that attempted it is rejected, and no caller or packet may act as if it had succeeded. The other
 * calls that need the write, including later ones, may wait, retry it or be rejected.
 *
 * Invariants: no epoch has two leaders, and every epoch starts with all writes that were acknowledged in earlier ones.
 *
 * @apache server.quorum.Leader#getEpochToPropose, server.quorum.Leader#waitForEpochAck, server.quorum.Learner#registerWithLeader
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
   * Records that a server has reached the step. The barrier completes as soon as the servers that have reached it are a
   * quorum, as the verifier defines it. Any server may be added, any number of times.
   * @param onQuorum runs only in the call that completes the barrier, and must have returned before anything can observe
   * the completion. Its error propagates. Whether a later call then tries again is unspecified
   * @lab 29.1
   */
  add(id: ServerId, onQuorum: () => void = () => {}): void {
    throw new Error('lab 29.1 is not written yet: QuorumBarrier.add');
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
   * Records that a server has connected. The new epoch is decided at the moment when a quorum has, and never changes. It
   * is the lowest epoch that the leader and every server that has connected by then, voter or not, could still accept
   * for the first time. No caller may learn it while a crash could make the leader forget that it has accepted it.
   * @param acceptedEpoch the highest epoch that the server has accepted
   * @returns the new epoch, once it is decided
   * @throws {DiskError} (as a rejection)
   * @lab 29.2
   */
  async getEpochToPropose(id: ServerId, acceptedEpoch: bigint): Promise<bigint> {
    throw new Error('lab 29.2 is not written yet: NewEpoch.getEpochToPropose');
  }

  /**
   * Records that a server has accepted the new epoch. The step is complete once a quorum has promised this epoch to this
   * leader, with no history more recent than the leader's. Histories are ordered by current epoch, then by last zxid.
   *
   * Following makes a server discard whatever the leader lacks. So a server with a more recent history, voter or not, is
   * rejected while the step is incomplete. A server that arrives later is never rejected.
   * @param stateSummary null if the server had already accepted this epoch, possibly from another leader
   * @returns resolves once the step is complete and the new epoch is the leader's current epoch on disk
   * @throws {ChannelError | DiskError} (as a rejection) a `ChannelError`, immediately, if the server is rejected
   * @lab 29.3
   */
  async waitForEpochAck(id: ServerId, stateSummary: StateSummary | null): Promise<void> {
    throw new Error('lab 29.3 is not written yet: NewEpoch.waitForEpochAck');
  }

  /**
   * Runs the leader's side of discovery with a learner that has just connected and reported its accepted epoch. Every
   * learner is sent one LEADERINFO, as early as possible, and replies with an ACKEPOCH or closes the connection. It may
   * reconnect any number of times, even while the call for an earlier connection still waits for a reply that is lost.
   * @returns the new epoch and the last zxid that the learner reported, once the leader may synchronize the learner, which
   * can make it discard transactions
   * @throws {ChannelError | DiskError} (as a rejection) a `ChannelError` if the connection closes, the learner replies
   * with another packet, or `waitForEpochAck` rejects it
   * @lab 29.4
   */
  async negotiateEpoch(
    channel: HandshakeChannel,
    id: ServerId,
    acceptedEpoch: bigint,
  ): Promise<{ readonly epoch: bigint; readonly lastZxid: Zxid }> {
    throw new Error('lab 29.4 is not written yet: NewEpoch.negotiateEpoch');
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

const formatStateSummary = ({ epoch, zxid }: StateSummary): string => `epoch ${epoch} and zxid 0x${hex(zxid)}`;

/**
 * The history that an ACKEPOCH reports; null if the learner had already accepted the epoch, or reports the zxid -1, as
 * an Apache server does after it has lost its disk.
 */
function toStateSummary({ currentEpoch, lastZxid }: AckEpochPacket): StateSummary | null {
  return currentEpoch === null || lastZxid === NO_PACKET_ZXID ? null : { epoch: currentEpoch, zxid: lastZxid };
}

/**
 * The learner's side of discovery: answers the leader's LEADERINFO with an ACKEPOCH, the promise never to follow a leader
 * of an earlier epoch. The server must keep every promise that it has sent, even if it crashes at any point. It refuses
 * a leader only if a promise requires that.
 *
 * The ACKEPOCH reports this server's history, which discovery does not change: `lastZxid` and its current epoch. Two
 * leaders may propose the same epoch, and each counts every ACKEPOCH whose `currentEpoch` is not null. So `currentEpoch`
 * is null exactly if another leader may already have counted this server for the epoch, judging by the epoch files.
 * @param lastZxid the last transaction that this server has, or wants to keep
 * @returns the new epoch
 * @throws {ChannelError | DiskError} (as a rejection, with nothing sent) a `ChannelError` if the connection closes, or
 * the leader sends another packet or is refused
 * @lab 29.5
 */
export async function acceptEpoch(channel: HandshakeChannel, epochs: Epochs, lastZxid: Zxid): Promise<bigint> {
  throw new Error('lab 29.5 is not written yet: acceptEpoch');
}
