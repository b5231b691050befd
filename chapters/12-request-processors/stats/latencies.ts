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
  private waiting = 0;
  private waitingSinceSumMs = 0;
  private firstSinceMs = 0;
  private lastSinceMs = 0;
  /** For the `spread`: when they came, and how many at a time. The arrays keep their length; the first `arrivals` count. */
  private readonly arrivedMs: number[] = [];
  private readonly arrivedTogether: number[] = [];
  private arrivals = 0;

  /** A reply was written. It counts once `repliesLeft` is called. @param receivedMs when its request came */
  answered(receivedMs: number): void {
    if (this.waiting === 0 || receivedMs < this.firstSinceMs) this.firstSinceMs = receivedMs;
    if (this.waiting === 0 || receivedMs > this.lastSinceMs) this.lastSinceMs = receivedMs;
    this.waitingSinceSumMs += receivedMs;
    this.waiting++;
    if (this.spread !== null) this.noteArrival(receivedMs);
  }

  private noteArrival(receivedMs: number): void {
    const { arrivedMs, arrivedTogether, arrivals } = this;
    if (arrivals > 0 && arrivedMs[arrivals - 1] === receivedMs) {
      arrivedTogether[arrivals - 1] = (arrivedTogether[arrivals - 1] as number) + 1;
    } else {
      arrivedMs[arrivals] = receivedMs;
      arrivedTogether[arrivals] = 1;
      this.arrivals++;
    }
  }

  /** All that was written has left. */
  repliesLeft(clock: Pick<Clock, 'monotonicMs'>): void {
    if (this.waiting === 0) return;
    const nowMs = clock.monotonicMs();
    this.lastMs = nowMs - this.lastSinceMs;
    this.lastReplyMs = nowMs;
    this.addAll(this.waiting, this.waiting * nowMs - this.waitingSinceSumMs, this.lastMs, nowMs - this.firstSinceMs);
    this.waiting = 0;
    this.waitingSinceSumMs = 0;
    for (let index = 0; index < this.arrivals; index++) {
      this.spread?.record(nowMs - (this.arrivedMs[index] as number), this.arrivedTogether[index] as number, nowMs);
    }
    this.arrivals = 0;
  }
}
