/**
 * A learner's side of the two phases: the transactions that it was told of, in their order, until it hears that they are
 * committed.
 *
 * @apache server.quorum.FollowerZooKeeperServer#commit
 */

import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { Fifo } from '#runtime/fifo.js';

/** The leader has left something out, or mixed it up: from here on, this server could only go wrong. */
export class OutOfOrderError extends Error {
  override readonly name = 'OutOfOrderError';
}

export class ProposedTxns {
  /** The size of the transactions in `pending`. */
  pendingBytes = 0;
  private readonly uncommitted = new Fifo<LoggedTxn>();
  private lastProposed: Zxid;
  private lastCommitted: Zxid;

  /** @param last the last transaction that this server has applied */
  constructor(last: Zxid) {
    this.lastProposed = last;
    this.lastCommitted = last;
  }

  /** Those that are not committed yet, the oldest first. */
  get pending(): readonly LoggedTxn[] {
    return this.uncommitted.toArray();
  }

  /**
   * @returns false when this server has it already: what comes right after a whole tree may be in the tree
   * @throws {OutOfOrderError} something is missing before it
   */
  propose(txn: LoggedTxn): boolean {
    if (txn.zxid <= this.lastProposed) return false;
    const isNextEpoch = txn.zxid >> 32n !== this.lastProposed >> 32n;
    if (txn.zxid !== this.lastProposed + 1n && !isNextEpoch) {
      throw new OutOfOrderError(`has proposed 0x${hex(txn.zxid)} after 0x${hex(this.lastProposed)}`);
    }
    this.lastProposed = txn.zxid;
    this.uncommitted.push(txn);
    this.pendingBytes += txn.bytes.length;
    return true;
  }

  /**
   * @returns the transaction, to be applied; null when that was done already
   * @throws {OutOfOrderError} it is not the oldest one that waits for this
   */
  commit(zxid: Zxid): LoggedTxn | null {
    if (zxid <= this.lastCommitted) return null;
    const first = this.uncommitted.shift();
    if (first?.zxid !== zxid) {
      const expected = first === undefined ? 'nothing was proposed' : `0x${hex(first.zxid)} is next`;
      throw new OutOfOrderError(`has committed 0x${hex(zxid)}, but ${expected}`);
    }
    this.lastCommitted = zxid;
    this.pendingBytes -= first.bytes.length;
    return first;
  }
}
