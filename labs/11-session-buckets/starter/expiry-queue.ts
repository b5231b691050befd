/**
 * A queue that expires thousands of elements without a timer for each. Time is divided into intervals, and an element
 * whose deadline falls in an interval is stored in the bucket for that interval's end. Activity moves an element to a
 * later bucket. When a bucket is due, everything still in it expires together.
 *
 * Invariants: each element is in exactly one bucket; it expires up to one interval late, and never early.
 *
 * The queue has no clock: the caller passes in the current time, in monotonic milliseconds that may be fractional.
 *
 * @apache server.ExpiryQueue
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
export class ExpiryQueue<E> {
  private readonly intervalMs: number;
  /** Keyed by due time. */
  private readonly buckets = new Map<number, Set<E>>();
  /** The due time of each element's bucket. */
  private readonly bucketOf = new Map<E, number>();
  /** The due time of the next bucket. All earlier buckets have been polled. */
  private nextBucketMs: number;
  /** Elements that `expireDue` has taken from their bucket but not yet reported. */
  private expiring = new Set<E>();

  /**
   * @param intervalMs the width of a bucket, an integer
   * @param nowMs monotonic milliseconds
   */
  constructor(intervalMs: number, nowMs: number) {
    this.intervalMs = intervalMs;
    this.nextBucketMs = this.bucketAfter(nowMs);
  }

  /**
   * Returns the bucket for a time: the end of the interval that contains it. An interval includes its start and
   * excludes its end, so the bucket is always strictly later than the time, and no element expires early.
   *
   * @param timeMs monotonic milliseconds, possibly fractional, and large because a server runs for months
   * @returns a multiple of the interval
   * @apache server.ExpiryQueue#roundToNextInterval
   * @lab 11.1
   */
  bucketAfter(timeMs: number): number {
    throw new Error('lab 11.1 is not written yet: ExpiryQueue.bucketAfter');
  }

  /**
   * Adds the element, or moves it, so that it expires `timeoutMs` from now. That may be earlier than before if the
   * timeout has become shorter. This is called for every request and ping of every client, so its cost must not depend
   * on the number of elements.
   *
   * @param timeoutMs 0 or more, so the target bucket has not been polled yet
   * @param nowMs monotonic milliseconds, so never earlier than the time of a previous poll
   * @returns false if it is too late: `expireDue` has taken the element from its bucket and is about to report it
   * @apache server.ExpiryQueue#update
   * @lab 11.2
   */
  update(element: E, timeoutMs: number, nowMs: number): boolean {
    throw new Error('lab 11.2 is not written yet: ExpiryQueue.update');
  }

  /**
   * Removes the element, so that it will not expire. Other elements in its bucket are unaffected. Does nothing if the
   * element is not in the queue.
   *
   * @apache server.ExpiryQueue#remove
   * @lab 11.3
   */
  remove(element: E): void {
    throw new Error('lab 11.3 is not written yet: ExpiryQueue.remove');
  }

  /**
   * Returns how long the caller may sleep.
   *
   * @param nowMs monotonic milliseconds; the caller may have overslept
   * @returns milliseconds until `poll` may return elements; 0 if it may do so now, and never negative
   * @apache server.ExpiryQueue#getWaitTime
   * @lab 11.4
   */
  waitMs(nowMs: number): number {
    throw new Error('lab 11.4 is not written yet: ExpiryQueue.waitMs');
  }

  /**
   * Removes the next bucket if it is due. After a clock jump several buckets may be due: each call removes one, and
   * `waitMs` returns 0 until all of them have been removed.
   *
   * @param nowMs monotonic milliseconds; it may be earlier than the latest `update`, if the caller holds buckets back
   * @returns the bucket's elements, which are no longer in the queue
   * @apache server.ExpiryQueue#poll
   * @lab 11.4
   */
  poll(nowMs: number): E[] {
    throw new Error('lab 11.4 is not written yet: ExpiryQueue.poll');
  }

  /**
   * Expires all due elements, bucket by bucket and earliest first, however far the clock has jumped.
   *
   * A bucket expires atomically: from that moment, `update` cannot renew the elements that are waiting to be reported,
   * and returns false for them. However, `onExpired` may call `remove` for any element, because one expiry may cause
   * another element to be closed. An element that is removed before its turn is not reported. By the time `onExpired`
   * is called for an element, the queue no longer holds any record of it.
   *
   * @param nowMs monotonic milliseconds, as for `poll`
   * @param onExpired called once for each expired element; it may call `update` and `remove`
   * @lab 11.5
   */
  expireDue(nowMs: number, onExpired: (element: E) => void): void {
    throw new Error('lab 11.5 is not written yet: ExpiryQueue.expireDue');
  }

  /** The number of elements in all buckets. */
  get size(): number {
    return this.bucketOf.size;
  }

  /** The buckets' due times and contents, earliest first, for diagnostics. */
  entries(): [number, ReadonlySet<E>][] {
    return [...this.buckets.entries()].sort(([a], [b]) => a - b);
  }
}
