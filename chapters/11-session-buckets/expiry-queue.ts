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
   * Rounds a time up to the next multiple of the interval. A time on a boundary goes to the following one, so a bucket
   * is always strictly later than the deadlines in it, and no element expires early.
   *
   * @apache server.ExpiryQueue#roundToNextInterval
   * @lab 11.1
   */
  bucketAfter(timeMs: number): number {
    return (Math.floor(timeMs / this.intervalMs) + 1) * this.intervalMs;
  }

  /**
   * Adds the element, or moves it, so that it expires `timeoutMs` from now. This runs for every request and ping, but a
   * busy client changes buckets only once per interval, so most calls end after one lookup.
   * @returns false if it is too late, because `expireDue` is about to report the element (Zoowalk only)
   * @apache server.ExpiryQueue#update
   * @lab 11.2
   */
  update(element: E, timeoutMs: number, nowMs: number): boolean {
    const bucketMs = this.bucketAfter(nowMs + timeoutMs);
    const oldBucketMs = this.bucketOf.get(element);
    if (oldBucketMs === bucketMs) return true;
    if (oldBucketMs !== undefined) this.removeFromBucket(element, oldBucketMs);
    else if (this.expiring.has(element)) return false;
    this.bucketOf.set(element, bucketMs);
    const bucket = this.buckets.get(bucketMs);
    if (bucket) bucket.add(element);
    else this.buckets.set(bucketMs, new Set([element]));
    return true;
  }

  /**
   * Removes the element, if it is in the queue, so that it will not expire.
   *
   * @apache server.ExpiryQueue#remove
   * @lab 11.3
   */
  remove(element: E): void {
    const bucketMs = this.bucketOf.get(element);
    if (bucketMs === undefined) {
      this.expiring.delete(element);
      return;
    }
    this.bucketOf.delete(element);
    this.removeFromBucket(element, bucketMs);
  }

  /**
   * Returns how long the caller may sleep until the next bucket is due, or 0 if it already is.
   *
   * @apache server.ExpiryQueue#getWaitTime
   * @lab 11.4
   */
  waitMs(nowMs: number): number {
    return Math.max(0, this.nextBucketMs - nowMs);
  }

  /**
   * Removes the next bucket if it is due, and returns its elements. A caller that wakes up late calls it repeatedly.
   *
   * @apache server.ExpiryQueue#poll
   * @lab 11.4
   */
  poll(nowMs: number): E[] {
    if (nowMs < this.nextBucketMs) return [];
    const bucketMs = this.nextBucketMs;
    // Jumping to the current time instead could skip a bucket, whose elements would then never expire.
    this.nextBucketMs += this.intervalMs;
    const bucket = this.buckets.get(bucketMs);
    if (!bucket) return [];
    this.buckets.delete(bucketMs);
    for (const element of bucket) this.bucketOf.delete(element);
    return [...bucket];
  }

  /**
   * Expires all due buckets, earliest first, and calls `onExpired` for each element.
   *
   * A bucket expires as a whole, but the callback may call back into the queue. The elements therefore wait their turn
   * in `expiring`, where `update` can no longer renew them, but `remove` can still keep them from being reported.
   *
   * @lab 11.5
   */
  expireDue(nowMs: number, onExpired: (element: E) => void): void {
    while (this.waitMs(nowMs) === 0) {
      this.expiring = new Set(this.poll(nowMs));
      for (const element of this.expiring) {
        this.expiring.delete(element);
        onExpired(element);
      }
    }
  }

  /** The number of elements in all buckets. */
  get size(): number {
    return this.bucketOf.size;
  }

  /** The buckets' due times and contents, earliest first, for diagnostics. */
  entries(): [number, ReadonlySet<E>][] {
    return [...this.buckets.entries()].sort(([a], [b]) => a - b);
  }

  /**
   * Also deletes the bucket if it becomes empty.
   *
   * @lab 11.2 helper
   */
  private removeFromBucket(element: E, bucketMs: number): void {
    const bucket = this.buckets.get(bucketMs);
    if (bucket?.delete(element) && bucket.size === 0) this.buckets.delete(bucketMs);
  }
}
