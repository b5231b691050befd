/**
 * A learner's side of the two-phase commit: the proposals that it has received and that are not committed yet, in zxid
 * order.
 *
 * Invariant: the queue holds exactly the proposals after the last committed one.
 *
 * @apache server.quorum.FollowerZooKeeperServer#commit
 */

import { invariant } from '#00-introduction/invariant.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { Fifo } from '#runtime/fifo.js';

/** The leader skipped or reordered a transaction. Continuing would make this server diverge. */
export class OutOfOrderError extends Error {
  override readonly name = 'OutOfOrderError';
}

export class PendingTxns {
  /** The size of the transactions in `uncommitted`. */
  sizeBytes = 0;
  private readonly queue = new Fifo<LoggedTxn>();
  private lastProposedZxid: Zxid;
  private lastCommittedZxid: Zxid;

  /** @param lastAppliedZxid the last transaction that this server has applied */
  constructor(lastAppliedZxid: Zxid) {
    this.lastProposedZxid = lastAppliedZxid;
    this.lastCommittedZxid = lastAppliedZxid;
  }

  /** The proposals that are not committed yet, oldest first. */
  get uncommitted(): readonly LoggedTxn[] {
    return this.queue.toArray();
  }

  /**
   * @returns false if this server already has the transaction, as it may right after a snapshot
   * @throws {OutOfOrderError} if an earlier transaction is missing
   */
  propose(txn: LoggedTxn): boolean {
    if (txn.zxid <= this.lastProposedZxid) return false;
    const isLaterEpoch = txn.zxid >> 32n !== this.lastProposedZxid >> 32n;
    if (txn.zxid !== this.lastProposedZxid + 1n && !isLaterEpoch) {
      throw new OutOfOrderError(`proposed 0x${hex(txn.zxid)} right after 0x${hex(this.lastProposedZxid)}`);
    }
    this.lastProposedZxid = txn.zxid;
    this.queue.push(txn);
    this.sizeBytes += txn.bytes.length;
    return true;
  }

  /**
   * @returns the transaction to apply; null if it was already applied
   * @throws {OutOfOrderError} if it is not the oldest pending proposal
   */
  commit(zxid: Zxid): LoggedTxn | null {
    if (zxid <= this.lastCommittedZxid) return null;
    const oldest = this.queue.peek();
    if (oldest?.zxid !== zxid) {
      const expected = oldest === undefined ? 'nothing was proposed' : `0x${hex(oldest.zxid)} is next`;
      throw new OutOfOrderError(`committed 0x${hex(zxid)}, but ${expected}`);
    }
    this.queue.shift();
    this.lastCommittedZxid = zxid;
    this.sizeBytes -= oldest.bytes.length;
    invariant('every-proposal-is-pending-or-committed', (this.queue.length === 0) === (zxid === this.lastProposedZxid));
    return oldest;
  }
}
