/**
 * The time from a transaction's creation, by the leader's wall clock, until it reaches some step on this server.
 *
 * @apache server.Request#logLatency
 */
import type { Clock } from '#00-introduction/world.js';
import { SlidingWindowHistogram } from '#runtime/sliding-window-histogram.js';
import { Summary } from '#runtime/summary.js';

export class TxnLatencies extends Summary {
  private wallMs = Number.NaN;
  private monotonicMs = 0;

  constructor() {
    super(new SlidingWindowHistogram());
  }

  record(txnTimeMs: number, clock: Clock): void {
    const wallMs = clock.wallMs();
    // This runs for every transaction, so the second clock is read at most once per millisecond.
    if (wallMs !== this.wallMs) this.monotonicMs = clock.monotonicMs();
    this.wallMs = wallMs;
    // A negative latency shows only that the servers' clocks differ.
    if (wallMs >= txnTimeMs) this.add(wallMs - txnTimeMs, this.monotonicMs);
  }
}
