/**
 * The capstone follower's `Storage`, on a real database. Truncating a log or installing a snapshot takes time, but the
 * state machine sees it complete at once: all its later effects, including messages, wait in a queue until it has.
 */
import { hex } from '#06-network-protocol/ids.js';
import { decodeTransaction } from '#06-network-protocol/transactions/txn.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { MemberLog } from '#29-zab/member/member-log.js';
import type { TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import type { FollowerStorage, Snapshot, Txn, Zxid } from '#33-outlook/capstone/zab-api.js';
import { Fifo } from '#runtime/fifo.js';

export interface ReceivedSnapshot extends Snapshot {
  readonly data: TreeAndSessions;
}

/** The files on disk do not reach back to the transaction that the leader named. */
export class CannotTruncateError extends Error {
  override readonly name = 'CannotTruncateError';
}

interface FollowerDatabaseCallbacks {
  onDurable(zxid: Zxid): void;
  onFailure(error: unknown): void;
}

export class FollowerDatabase implements FollowerStorage {
  acceptedEpoch: bigint;
  currentEpoch: bigint;
  lastZxid: Zxid;
  private readonly member: EnsembleMember;
  private readonly callbacks: FollowerDatabaseCallbacks;
  private readonly log: MemberLog;
  private readonly undelivered = new Fifo<Txn>();
  /** Settles when the queued effects have run. Null if there are none. */
  private queue: Promise<void> | null = null;
  private isStopped = false;

  /** @param lastZxid the end of the history, as the state machine sees it */
  constructor(member: EnsembleMember, lastZxid: Zxid, callbacks: FollowerDatabaseCallbacks) {
    this.member = member;
    this.callbacks = callbacks;
    this.acceptedEpoch = member.epochs.accepted;
    this.currentEpoch = member.epochs.current;
    this.lastZxid = lastZxid;
    let durableZxid = lastZxid;
    this.log = new MemberLog(member, member.serverConfig, {
      onLogged: ({ zxid }) => {
        durableZxid = zxid;
      },
      onBatchDone: () => callbacks.onDurable(durableZxid),
      onFailure: callbacks.onFailure,
    });
  }

  setAcceptedEpoch(epoch: bigint): void {
    this.acceptedEpoch = epoch;
    this.inOrder(() => this.member.epochs.setAccepted(epoch));
  }

  setCurrentEpoch(epoch: bigint): void {
    this.currentEpoch = epoch;
    this.inOrder(() => this.member.epochs.setCurrent(epoch));
  }

  append(txn: Txn): void {
    this.lastZxid = txn.zxid;
    this.inOrder(() => {
      this.undelivered.push(txn);
      this.log.add(txn);
    });
  }

  truncate(zxid: Zxid): void {
    this.lastZxid = zxid;
    this.enqueue(async () => {
      if (!(await this.member.database.truncateTo(zxid))) throw new CannotTruncateError();
    });
  }

  installSnapshot(snapshot: Snapshot): void {
    this.lastZxid = snapshot.zxid;
    this.enqueue(() => this.member.database.replaceWith((snapshot as ReceivedSnapshot).data));
  }

  /** Removes the oldest undelivered transaction. Call this from an effect. @throws {Error} if it has another zxid */
  takeUndelivered(zxid: Zxid): Txn {
    if (this.undelivered.peek()?.zxid === zxid) return this.undelivered.shift() as Txn;
    throw new Error(`deliver(0x${hex(zxid)}): that is not the oldest undelivered transaction`);
  }

  /** Applies a transaction while no client can see it. */
  apply(txn: Txn): void {
    this.member.database.applyCommitted(txn, decodeTransaction(txn.bytes));
  }

  /** Runs an effect after all earlier ones. */
  inOrder(effect: () => void): void {
    if (this.queue !== null) this.enqueue(effect);
    else if (!this.isStopped) effect();
  }

  /** Discards the effects that have not started, as a crash would. */
  stop(): void {
    this.isStopped = true;
    this.log.stop();
  }

  /** Leaves the database as the next role expects it: all of the history is durable and applied. */
  async close(): Promise<void> {
    const { database, epochs } = this.member;
    this.stop();
    await this.queue;
    await database.applyUncommitted(this.undelivered.toArray());
    epochs.advanceToZxid(database.lastAppendedZxid);
  }

  private enqueue(effect: () => void | Promise<void>): void {
    const queue: Promise<void> = (this.queue ?? Promise.resolve())
      .then(() => (this.isStopped ? undefined : effect()))
      .catch((error) => {
        this.stop();
        this.callbacks.onFailure(error);
      })
      .then(() => {
        if (this.queue === queue) this.queue = null;
      });
    this.queue = queue;
  }
}
