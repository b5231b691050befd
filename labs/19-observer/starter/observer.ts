/**
 * To observe: what a follower does, without a voice. An observer hears of a transaction when it is decided, so no write ever
 * waits for it, and there may be as many observers as reads need.
 *
 *     follower   ← PROPOSAL   → ACK   ← COMMIT     it is asked, and may be the one that was missing
 *     observer                        ← INFORM     it is told
 *
 * It need not hear it from the leader. A follower knows what is committed as well, and has less to do.
 *
 * @apache server.quorum.Observer, server.quorum.ObserverZooKeeperServer
 */
import type { Random } from '#00-introduction/world.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { type LearnerMaster, mastersAt } from '#18-follower/leader-connector.js';
import type { LearnerKind, LearnerPart, LearnerPlace } from '#18-follower/learner.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { encodePacket, PacketType, txnOf } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';

/** With `syncEnabled=false`: whoever waits for a sync waits for others to share it with. */
const SELDOM = { maxBatchSize: 0, flushDelayMs: 1000, maxWriteQueuePollTimeMs: 1000 };
/** When more than this waits for the disk, the disk can't keep up. */
const MAX_UNSYNCED_BYTES = 0x400_0000;

export const observing: LearnerKind = {
  mode: 'observer',
  masters: (member, leader) => mastersOfObserver(member, leader),
  batches: ({ limits }) => (limits.syncEnabled ? {} : SELDOM),
  begin: (place) => new Observer(place),
};

/**
 * Where an observer may go, the first choice first.
 *
 * Where followers take observers (`observerMasterPort`), it goes to one of them: each server that votes, but for the leader,
 * at that port of each of its `quorum` addresses. The order is random (`shuffled`), so that observers spread over the
 * followers. Only if none of them takes it for `syncLimitTicks` it goes to the leader, at the addresses that `mastersAt`
 * gives. Without that port there is only the leader.
 *
 * When there is a new leader, all observers want to come to it at once. So each waits for a random time before it does,
 * below `observerReconnectDelayMs`. `delayMs` is for both.
 * @lab 19.1
 */
export function mastersOfObserver(member: EnsembleMember, leader: ServerId): LearnerMaster[] {
  throw new Error('lab 19.1 is not written yet: mastersOfObserver');
}

function shuffled<T>(items: readonly T[], random: Random): T[] {
  const left = [...items];
  return items.map(() => left.splice(random.integer(left.length), 1)[0] as T);
}

export class Observer implements LearnerPart {
  private readonly place: LearnerPlace;
  /** Of the transactions that are not on the disk yet. */
  private unsyncedBytes = 0;

  constructor(place: LearnerPlace) {
    this.place = place;
  }

  /** What this server wants to know or to have done in the name of its clients. */
  ask(packet: Uint8Array): void {
    this.place.joined.channel.send(packet);
  }

  /**
   * A transaction is committed. It goes to the log, and takes effect at once: nobody needs to know whether it is on this disk.
   *
   * What comes first may be in the tree already, when this server was sent the whole of it. `joined.proposed` knows that,
   * and finds out when something is missing. It counts in two steps, `propose` and `commit`, as followers hear of it.
   * @throws {OutOfOrderError} something is missing before it
   * @throws {ChannelError} the disk can't keep up: with this one, which has taken effect all the same, more than
   *   `MAX_UNSYNCED_BYTES` wait for it. This server has to come again, since who catches up waits for the disk
   * @lab 19.2
   */
  informed(txn: LoggedTxn): void {
    throw new Error('lab 19.2 is not written yet: Observer.informed');
  }

  /**
   * A transaction that went to the log is on the disk.
   * @lab 19.2
   */
  durable(txn: LoggedTxn): void {
    throw new Error('lab 19.2 is not written yet: Observer.durable');
  }

  /**
   * A packet has come from the server that this one learns from. INFORM brings a transaction (`txnOf`). REVALIDATE, with its
   * data, and SYNC are answers to what `chain` has asked. A PING is sent back with its zxid, and brings along whose clients
   * were heard (`takeTouched`). PROPOSAL and COMMIT are for those who vote, and mean nothing here.
   *
   * Nothing else is ever sent: an observer acknowledges no transaction.
   * @throws {ChannelError} a packet of any other type
   * @lab 19.3
   */
  take(packet: QuorumPacket): void {
    throw new Error('lab 19.3 is not written yet: Observer.take');
  }

  async stop(): Promise<void> {}
}
