/**
 * How the epoch of a new leader begins: a quorum gives up all earlier leaders, and makes one history its own. After that
 * the epoch is the leader's alone, and what it began with can't be lost.
 *
 *     learner                                        leader
 *     the latest epoch that I have promised      →   `getEpochToPropose`     The new epoch is later than all of these.
 *     `acceptEpoch`                             ←   `negotiateEpoch`    This is the new epoch.
 *     my promise, and what I know                →   `waitForEpochAck`  Does anybody know more than I do?
 *     I have your history on my disk             →   `waitForNewLeaderAck`   Then I may add to it. (Chapter 16 has sent it in between.)
 *
 * Each step of the leader is over when a quorum has taken it. The leader takes them too, and is one of the quorum like any
 * other server. Who comes later goes the same way, and waits for nobody.
 *
 * Invariants: no epoch has two leaders; no epoch begins without what was acknowledged in earlier ones.
 *
 * @apache server.quorum.Leader#getEpochToPropose, server.quorum.Leader#waitForEpochAck, server.quorum.Learner#registerWithLeader
 */
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { type Epochs, epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { ChannelError, type QuorumChannel } from '#29-zab/quorum-channel.js';
import {
  EPOCH_ALREADY_ACCEPTED,
  encodeInt,
  encodePacket,
  epochZxid,
  PacketType,
  PROTOCOL_VERSION,
} from '#29-zab/quorum-packets.js';
import type { Database } from '#32-storage/database.js';

/** What a server knows: the epoch of the last leader whose history it has made its own, and its last transaction. */
export interface StateSummary {
  readonly epoch: bigint;
  readonly zxid: Zxid;
}

/** What both sides need of their connection. */
type HandshakeChannel = Pick<QuorumChannel, 'readPacket' | 'send'>;

/** Waits until a quorum has done something. */
export class QuorumBarrier {
  /** Settles when a quorum has. Who comes later finds it settled. */
  readonly complete: Promise<void>;
  /** Whether it is settled. */
  isComplete = false;
  private readonly verifier: QuorumVerifier;
  private readonly ids = new Set<ServerId>();
  /** Settles `complete`. */
  private resolveComplete!: () => void;

  constructor(verifier: QuorumVerifier) {
    this.verifier = verifier;
    this.complete = new Promise((resolve) => {
      this.resolveComplete = resolve;
    });
  }

  /**
   * A server has done it. The same one may say so again; one that has no vote does not make a quorum.
   * @param onQuorum is called once: when a quorum has done it, and before anybody is told. If it throws, nobody is told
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
  /** What the leader knows. */
  private readonly leaderStateSummary: StateSummary;
  private readonly learnerInfos: QuorumBarrier;
  private readonly epochAcks: QuorumBarrier;
  private readonly newLeaderAcks: QuorumBarrier;
  /** Of all that were promised, by the leader and by those who have come. */
  private maxAcceptedEpoch: bigint;

  constructor({ epochs, database, verifier }: NewEpochDependencies) {
    this.epochs = epochs;
    // At once: others may come before this server joins them.
    this.maxAcceptedEpoch = epochs.accepted;
    this.leaderStateSummary = { epoch: epochs.current, zxid: database.lastLoggedZxid };
    this.learnerInfos = new QuorumBarrier(verifier);
    this.epochAcks = new QuorumBarrier(verifier);
    this.newLeaderAcks = new QuorumBarrier(verifier);
  }

  /**
   * A server has come. When a quorum has, the new epoch is decided: one more than the latest that any of those who have
   * come has promised, whether it votes or not. The leader accepts it before anybody hears of it. Nothing changes it after
   * that, whoever comes.
   * @param accepted the latest epoch that the server has promised to take part in
   * @returns the new epoch, when it is decided
   * @throws {DiskError} (as a rejection)
   * @lab 29.2
   */
  async getEpochToPropose(id: ServerId, acceptedEpoch: bigint): Promise<bigint> {
    throw new Error('lab 29.2 is not written yet: NewEpoch.getEpochToPropose');
  }

  /**
   * A server has promised to take part in the new epoch, and says what it knows. Whoever knows more than the leader may not
   * follow it: it would have to forget what may have been acknowledged. The later epoch knows more; in the same one, the
   * later transaction. When a quorum has promised, the new epoch is the leader's current one, also on its disk. From then
   * on that quorum outweighs whatever else somebody may know, and nobody is refused.
   * @param known null when the server has promised this epoch before, perhaps to another leader: that does not count again
   * @returns settles when a quorum has promised
   * @throws {ChannelError | DiskError} (as a rejection) the server knows more than the leader
   * @lab 29.3
   */
  async waitForEpochAck(id: ServerId, stateSummary: StateSummary | null): Promise<void> {
    throw new Error('lab 29.3 is not written yet: NewEpoch.waitForEpochAck');
  }

  /**
   * Goes the first two steps with a learner: when the new epoch is decided, tells it (LEADERINFO, with `epochZxid` of the
   * epoch, and `PROTOCOL_VERSION` as its data); hears its promise (ACKEPOCH, read by `decodeStateSummary`); and waits with it until
   * a quorum has promised.
   * @param accepted as in `getEpochToPropose`
   * @returns the new epoch, and the last transaction that the learner has
   * @throws {ChannelError | DiskError} (as a rejection) it has answered with something else, or knows more than the leader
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
   * A server has the leader's history on its disk.
   * @returns settles when a quorum has: then it can't be lost, and the leader may add to it
   */
  waitForNewLeaderAck(id: ServerId): Promise<void> {
    this.newLeaderAcks.add(id);
    return this.newLeaderAcks.complete;
  }
}

const formatStateSummary = ({ epoch, zxid }: StateSummary): string => `epoch ${epoch} and 0x${hex(zxid)}`;

/** What a learner says with its promise; null when it has promised this epoch before. */
function decodeStateSummary({ zxid, data }: QuorumPacket): StateSummary | null {
  const epoch = data !== null && data.length >= 4 ? data.readInt32BE() : EPOCH_ALREADY_ACCEPTED;
  return epoch === EPOCH_ALREADY_ACCEPTED || zxid === -1n ? null : { epoch: BigInt(epoch), zxid };
}

/**
 * The learner's side: hears the new epoch (LEADERINFO, whose zxid begins with it), and promises to take part in it and in
 * no earlier one ever again (ACKEPOCH).
 *
 * An epoch that is earlier than what this server has promised already is refused. A promise has to outlive a crash, so it
 * is on the disk before it is given. With it goes what this server knows: `lastZxid` as the packet's zxid, and its current
 * epoch as the data. For an epoch that it has promised before the data are `EPOCH_ALREADY_ACCEPTED`.
 * @param lastZxid the last transaction that this server has, or wants to keep
 * @returns the new epoch
 * @throws {ChannelError | DiskError} (as a rejection) the other side has said something else, or leads in an earlier epoch
 * @lab 29.5
 */
export async function acceptEpoch(channel: HandshakeChannel, epochs: Epochs, lastZxid: Zxid): Promise<bigint> {
  throw new Error('lab 29.5 is not written yet: acceptEpoch');
}
