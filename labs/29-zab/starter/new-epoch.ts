/**
 * How the epoch of a new leader begins: a quorum gives up all earlier leaders, and makes one history its own. After that
 * the epoch is the leader's alone, and what it began with can't be lost.
 *
 *     learner                                        leader
 *     the latest epoch that I have promised      →   `join`     The new epoch is later than all of these.
 *     `promiseEpoch`                             ←   `admit`    This is the new epoch.
 *     my promise, and what I know                →   `promise`  Does anybody know more than I do?
 *     I have your history on my disk             →   `follow`   Then I may add to it. (Chapter 16 has sent it in between.)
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
  EPOCH_KNOWN,
  encodeInt,
  encodePacket,
  epochZxid,
  PacketType,
  PROTOCOL_VERSION,
} from '#29-zab/quorum-packets.js';
import type { Database } from '#32-storage/database.js';

/** What a server knows: the epoch of the last leader whose history it has made its own, and its last transaction. */
export interface Knowledge {
  readonly epoch: bigint;
  readonly zxid: Zxid;
}

/** What both sides need of their connection. */
type Conversation = Pick<QuorumChannel, 'next' | 'send'>;

/** Waits until a quorum has done something. */
export class Gathering {
  /** Settles when a quorum has. Who comes later finds it settled. */
  readonly complete: Promise<void>;
  /** Whether it is settled. */
  isComplete = false;
  private readonly verifier: QuorumVerifier;
  private readonly ids = new Set<ServerId>();
  /** Settles `complete`. */
  private settle!: () => void;

  constructor(verifier: QuorumVerifier) {
    this.verifier = verifier;
    this.complete = new Promise((resolve) => {
      this.settle = resolve;
    });
  }

  /**
   * A server has done it. The same one may say so again; one that has no vote does not make a quorum.
   * @param decide is called once: when a quorum has done it, and before anybody is told. If it throws, nobody is told
   * @lab 29.1
   */
  add(id: ServerId, decide: () => void = () => {}): void {
    throw new Error('lab 29.1 is not written yet: Gathering.add');
  }
}

interface NewLeader extends Pick<EnsembleMember, 'epochs' | 'verifier'> {
  readonly database: Pick<Database, 'lastLoggedZxid'>;
}

/** The leader's side. */
export class NewEpoch {
  private readonly epochs: Epochs;
  /** What the leader knows. */
  private readonly own: Knowledge;
  private readonly joined: Gathering;
  private readonly promised: Gathering;
  private readonly followed: Gathering;
  /** Of all that were promised, by the leader and by those who have come. */
  private latestAccepted: bigint;

  constructor({ epochs, database, verifier }: NewLeader) {
    this.epochs = epochs;
    // At once: others may come before this server joins them.
    this.latestAccepted = epochs.accepted;
    this.own = { epoch: epochs.current, zxid: database.lastLoggedZxid };
    this.joined = new Gathering(verifier);
    this.promised = new Gathering(verifier);
    this.followed = new Gathering(verifier);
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
  async join(id: ServerId, accepted: bigint): Promise<bigint> {
    throw new Error('lab 29.2 is not written yet: NewEpoch.join');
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
  async promise(id: ServerId, known: Knowledge | null): Promise<void> {
    throw new Error('lab 29.3 is not written yet: NewEpoch.promise');
  }

  /**
   * Goes the first two steps with a learner: when the new epoch is decided, tells it (LEADERINFO, with `epochZxid` of the
   * epoch, and `PROTOCOL_VERSION` as its data); hears its promise (ACKEPOCH, read by `knowledgeOf`); and waits with it until
   * a quorum has promised.
   * @param accepted as in `join`
   * @returns the new epoch, and the last transaction that the learner has
   * @throws {ChannelError | DiskError} (as a rejection) it has answered with something else, or knows more than the leader
   * @lab 29.4
   */
  async admit(
    channel: Conversation,
    id: ServerId,
    accepted: bigint,
  ): Promise<{ readonly epoch: bigint; readonly lastZxid: Zxid }> {
    throw new Error('lab 29.4 is not written yet: NewEpoch.admit');
  }

  /**
   * A server has the leader's history on its disk.
   * @returns settles when a quorum has: then it can't be lost, and the leader may add to it
   */
  follow(id: ServerId): Promise<void> {
    this.followed.add(id);
    return this.followed.complete;
  }
}

const textOf = ({ epoch, zxid }: Knowledge): string => `epoch ${epoch} and 0x${hex(zxid)}`;

/** What a learner says with its promise; null when it has promised this epoch before. */
function knowledgeOf({ zxid, data }: QuorumPacket): Knowledge | null {
  const epoch = data !== null && data.length >= 4 ? data.readInt32BE() : EPOCH_KNOWN;
  return epoch === EPOCH_KNOWN || zxid === -1n ? null : { epoch: BigInt(epoch), zxid };
}

/**
 * The learner's side: hears the new epoch (LEADERINFO, whose zxid begins with it), and promises to take part in it and in
 * no earlier one ever again (ACKEPOCH).
 *
 * An epoch that is earlier than what this server has promised already is refused. A promise has to outlive a crash, so it
 * is on the disk before it is given. With it goes what this server knows: `lastZxid` as the packet's zxid, and its current
 * epoch as the data. For an epoch that it has promised before the data are `EPOCH_KNOWN`.
 * @param lastZxid the last transaction that this server has, or wants to keep
 * @returns the new epoch
 * @throws {ChannelError | DiskError} (as a rejection) the other side has said something else, or leads in an earlier epoch
 * @lab 29.5
 */
export async function promiseEpoch(channel: Conversation, epochs: Epochs, lastZxid: Zxid): Promise<bigint> {
  throw new Error('lab 29.5 is not written yet: promiseEpoch');
}
