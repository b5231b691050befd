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

  /** Those that are not committed yet, the oldest first. */
  get uncommitted(): readonly LoggedTxn[] {
    return this.queue.toArray();
  }

  /**
   * @returns false when this server has it already: what comes right after a whole tree may be in the tree
   * @throws {OutOfOrderError} something is missing before it
   */
  propose(txn: LoggedTxn): boolean {
    if (txn.zxid <= this.lastProposedZxid) return false;
    const isNextEpoch = txn.zxid >> 32n !== this.lastProposedZxid >> 32n;
    if (txn.zxid !== this.lastProposedZxid + 1n && !isNextEpoch) {
      throw new OutOfOrderError(`has proposed 0x${hex(txn.zxid)} after 0x${hex(this.lastProposedZxid)}`);
    }
    this.lastProposedZxid = txn.zxid;
    this.queue.push(txn);
    this.sizeBytes += txn.bytes.length;
    return true;
  }

  /**
   * @returns the transaction, to be applied; null when that was done already
   * @throws {OutOfOrderError} it is not the oldest one that waits for this
   */
  commit(zxid: Zxid): LoggedTxn | null {
    if (zxid <= this.lastCommittedZxid) return null;
    const oldest = this.queue.shift();
    if (oldest?.zxid !== zxid) {
      const expected = oldest === undefined ? 'nothing was proposed' : `0x${hex(oldest.zxid)} is next`;
      throw new OutOfOrderError(`has committed 0x${hex(zxid)}, but ${expected}`);
    }
    this.lastCommittedZxid = zxid;
    this.sizeBytes -= oldest.bytes.length;
    return oldest;
  }
}
