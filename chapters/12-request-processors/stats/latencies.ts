/**
 * Request latencies in milliseconds, measured from a request's arrival until its reply is flushed. Replies are flushed
 * in batches, so one clock reading serves the whole batch. Requests that arrived in the same chunk are recorded in
 * `spread` with a single weighted sample.
 */

import type { Clock } from '#00-introduction/world.js';
import type { SlidingWindowHistogram } from '#runtime/sliding-window-histogram.js';
import { Summary } from '#runtime/summary.js';

export class Latencies extends Summary {
  /** The latency of the last reply, or 0 if there has been none. */
  lastMs = 0;
  /** When the last reply was flushed, on the monotonic clock. */
  lastReplyMs = 0;

  /** The number of unflushed replies, and aggregates of their requests' arrival times. */
  private pendingCount = 0;
  private receivedSumMs = 0;
  private earliestReceivedMs = 0;
  private latestReceivedMs = 0;
  /**
   * Distinct arrival times and their request counts, for `spread`. The arrays are reused; only the first `arrivals`
   * entries are valid.
   */
  private readonly arrivalTimesMs: number[] = [];
  private readonly arrivalCounts: number[] = [];
  private arrivals = 0;
  private readonly total: Summary | null;

  /** @param total also receives every sample */
  constructor(spread: SlidingWindowHistogram | null = null, total: Summary | null = null) {
    super(spread);
    this.total = total;
  }

  /**
   * Registers a reply, whose latency is recorded by the next `onRepliesFlushed`.
   *
   * @param receivedMs when its request arrived
   */
  onReplyWritten(receivedMs: number): void {
    if (this.pendingCount === 0 || receivedMs < this.earliestReceivedMs) this.earliestReceivedMs = receivedMs;
    if (this.pendingCount === 0 || receivedMs > this.latestReceivedMs) this.latestReceivedMs = receivedMs;
    this.receivedSumMs += receivedMs;
    this.pendingCount++;
    if (this.spread !== null) this.recordArrival(receivedMs);
  }

  private recordArrival(receivedMs: number): void {
    const { arrivalTimesMs, arrivalCounts, arrivals } = this;
    if (arrivals > 0 && arrivalTimesMs[arrivals - 1] === receivedMs) {
      arrivalCounts[arrivals - 1] = (arrivalCounts[arrivals - 1] as number) + 1;
    } else {
      arrivalTimesMs[arrivals] = receivedMs;
      arrivalCounts[arrivals] = 1;
      this.arrivals++;
    }
  }

  /** Records the latencies of all replies written since the last call. */
  onRepliesFlushed(clock: Pick<Clock, 'monotonicMs'>): void {
    if (this.pendingCount === 0) return;
    const nowMs = clock.monotonicMs();
    this.lastMs = nowMs - this.latestReceivedMs;
    this.lastReplyMs = nowMs;
    const sumMs = this.pendingCount * nowMs - this.receivedSumMs;
    const maxMs = nowMs - this.earliestReceivedMs;
    this.addAll(this.pendingCount, sumMs, this.lastMs, maxMs);
    this.total?.addAll(this.pendingCount, sumMs, this.lastMs, maxMs);
    this.pendingCount = 0;
    this.receivedSumMs = 0;
    for (let index = 0; index < this.arrivals; index++) {
      this.spread?.record(nowMs - (this.arrivalTimesMs[index] as number), this.arrivalCounts[index] as number, nowMs);
    }
    this.arrivals = 0;
  }
}
