/**
 * Keeps the replies of one session in the order of its requests. A write takes a while (it must be durable); a read
 * could be answered at once, but not before the writes that the same client sent before it. Other clients' writes are
 * no reason to wait.
 *
 * Invariants: requests leave in the order in which they came; at the head of the queue is always a write.
 *
 * @apache server.quorum.CommitProcessor
 */

import { invariant } from '#00-introduction/invariant.js';
import { Fifo } from '#runtime/fifo.js';

/** All that matters here about a request. */
interface OrderedRequest {
  readonly awaitsCommit: boolean;
}

export class RequestOrder<R extends OrderedRequest> {
  private readonly queue = new Fifo<R>();

  /** Nothing is under way: a read may be answered at once. */
  get isIdle(): boolean {
    return this.queue.length === 0;
  }

  get length(): number {
    return this.queue.length;
  }

  /** A request that has to wait, or a write whose fate is not known yet. */
  add(request: R): void {
    this.queue.push(request);
  }

  /**
   * The write at the head is done and answered.
   * @param processRead called for each read that waited for just this write
   */
  onWriteCompleted(write: R, processRead: (read: R) => void): void {
    invariant('writes-complete-in-order', this.queue.peek() === write);
    this.queue.shift();
    for (let next = this.queue.peek(); next !== undefined && !next.awaitsCommit; next = this.queue.peek()) {
      this.queue.shift();
      processRead(next);
    }
  }
}
