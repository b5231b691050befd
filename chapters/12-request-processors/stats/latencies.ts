/**
 * How long requests took, from their arrival to the moment when their replies leave, in milliseconds. Replies leave
 * together, so one look at the clock tells how long each of them took. And requests come together: what came with the same bytes
 * counts as one in the `spread`.
 */

import type { Clock } from '#00-introduction/world.js';
import { Summary } from '#runtime/summary.js';

export class Latencies extends Summary {
  /** Of the last reply; 0 before there was one. */
  lastMs = 0;
  /** When it left, in monotonic milliseconds. */
  lastReplyMs = 0;

  /** Of the replies that have not left yet: how many there are, and when their requests came. */
  private pendingCount = 0;
  private receivedSumMs = 0;
  private earliestReceivedMs = 0;
  private latestReceivedMs = 0;
  /** For the `spread`: when they came, and how many at a time. The arrays keep their length; the first `arrivals` count. */
  private readonly arrivalTimesMs: number[] = [];
  private readonly arrivalCounts: number[] = [];
  private arrivals = 0;

  /** A reply was written. It counts once `onRepliesFlushed` is called. @param receivedMs when its request came */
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

  /** All that was written has left. */
  onRepliesFlushed(clock: Pick<Clock, 'monotonicMs'>): void {
    if (this.pendingCount === 0) return;
    const nowMs = clock.monotonicMs();
    this.lastMs = nowMs - this.latestReceivedMs;
    this.lastReplyMs = nowMs;
    this.addAll(
      this.pendingCount,
      this.pendingCount * nowMs - this.receivedSumMs,
      this.lastMs,
      nowMs - this.earliestReceivedMs,
    );
    this.pendingCount = 0;
    this.receivedSumMs = 0;
    for (let index = 0; index < this.arrivals; index++) {
      this.spread?.record(nowMs - (this.arrivalTimesMs[index] as number), this.arrivalCounts[index] as number, nowMs);
    }
    this.arrivals = 0;
  }
}
