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
 * learner that connects later takes the same steps without waiting.
 *
 * Invariants: no epoch has two leaders, and every epoch starts with all writes that were acknowledged in earlier ones.
 *
 * @apache server.quorum.Leader#getEpochToPropose, server.quorum.Leader#waitForEpochAck, server.quorum.Learner#registerWithLeader
 */
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import type { Epochs } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { decodePacket, encodePacket, unexpectedPacket } from '#29-zab/packet-codec.js';
import { ChannelError, type QuorumChannel } from '#29-zab/quorum-channel.js';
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
   * Records that a server has reached the step. The same server may be added again, and servers without a vote do not
   * count toward the quorum.
   * @param onQuorum called once, when the quorum is reached and before the barrier completes. If it throws, the barrier
   * stays incomplete
   * @lab 29.1
   */
  add(id: ServerId, onQuorum: () => void = () => {}): void {
    throw new Error('lab 29.1 is not written yet: QuorumBarrier.add');
  }
}

interface NewEpochDependencies extends Pick<EnsembleMember, 'epochs' | 'verifier'> {
  readonly database: Pick<Database, 'lastLoggedZxid'>;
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
    this.leaderStateSummary = { epoch: epochs.current, zxid: database.lastLoggedZxid };
    this.learnerInfos = new QuorumBarrier(verifier);
    this.epochAcks = new QuorumBarrier(verifier);
    this.newLeaderAcks = new QuorumBarrier(verifier);
  }

  /**
   * Records that a server has connected. Once a quorum has, the new epoch is decided: one more than the highest epoch
   * accepted by any server that has connected so far, with or without a vote. The leader persists it as its accepted
   * epoch before any caller learns it. Servers that connect later do not change it.
   * @param acceptedEpoch the highest epoch that the server has accepted
   * @returns the new epoch, once it is decided
   * @throws {DiskError} (as a rejection)
   * @lab 29.2
   */
  async getEpochToPropose(id: ServerId, acceptedEpoch: bigint): Promise<bigint> {
    throw new Error('lab 29.2 is not written yet: NewEpoch.getEpochToPropose');
  }

  /**
   * Records that a server has accepted the new epoch. A server whose history is more recent than the leader's is
   * rejected, because following would make it discard writes that may have been acknowledged. A history is more recent
   * if its epoch is higher, or if the epochs are equal and its zxid is higher.
   *
   * Once a quorum has accepted, the leader persists the new epoch as its current epoch. From then on no server is
   * rejected: whatever that quorum lacks was never committed.
   * @param stateSummary null if the server had already accepted this epoch, possibly from another leader. It then does
   * not count toward the quorum
   * @returns resolves once a quorum has accepted
   * @throws {ChannelError | DiskError} (as a rejection) a `ChannelError` if the server's history is more recent than
   * the leader's
   * @lab 29.3
   */
  async waitForEpochAck(id: ServerId, stateSummary: StateSummary | null): Promise<void> {
    throw new Error('lab 29.3 is not written yet: NewEpoch.waitForEpochAck');
  }

  /**
   * Runs discovery with one learner. Once the new epoch is decided, sends it in a LEADERINFO. Then reads the learner's
   * ACKEPOCH, which `toStateSummary` converts, and waits until a quorum has accepted the epoch.
   * @param acceptedEpoch as in `getEpochToPropose`
   * @returns the new epoch and the learner's last zxid
   * @throws {ChannelError | DiskError} (as a rejection) a `ChannelError` if the learner replies with another packet, or
   * if its history is more recent than the leader's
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

/** The history that an ACKEPOCH reports; null if the learner had already accepted the epoch. */
function toStateSummary({ currentEpoch, lastZxid }: AckEpochPacket): StateSummary | null {
  return currentEpoch === null || lastZxid === NO_PACKET_ZXID ? null : { epoch: currentEpoch, zxid: lastZxid };
}

/**
 * The learner's side of discovery: reads the new epoch from a LEADERINFO, and replies with an ACKEPOCH, the promise
 * never to follow a leader of an earlier epoch.
 *
 * An epoch below this server's accepted epoch is rejected. The promise must survive a crash, so it is persisted before
 * it is sent. The ACKEPOCH carries `lastZxid` and this server's current epoch, or a `currentEpoch` of null if this
 * server had already accepted the new epoch.
 * @param lastZxid the last transaction that this server has, or wants to keep
 * @returns the new epoch
 * @throws {ChannelError | DiskError} (as a rejection) a `ChannelError` if the leader sends another packet or an earlier
 * epoch
 * @lab 29.5
 */
export async function acceptEpoch(channel: HandshakeChannel, epochs: Epochs, lastZxid: Zxid): Promise<bigint> {
  throw new Error('lab 29.5 is not written yet: acceptEpoch');
}
