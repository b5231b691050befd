/**
 * The times at which one session of an open loop is due to send its requests, which are numbered from 0.
 *
 * Latency runs from that time, not from the actual send. Otherwise a stalled server would delay the requests that should
 * have measured the stall (coordinated omission).
 */
import type { LatencyHistogram } from '#runtime/latency-histogram.js';

/** Requests that are due in this interval are measured. Earlier ones are the warm-up. */
export interface MeasuredInterval {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Bounds the work of recording a backlog, which can have billions of requests. */
const MAX_RECORDED_GROUPS = 1000;

export class Schedule {
  /** The total number of requests. */
  readonly count: number;
  private readonly firstMs: number;
  private readonly intervalMs: number;
  private readonly firstMeasured: number;

  constructor(firstMs: number, intervalMs: number, { fromMs, untilMs }: MeasuredInterval) {
    this.firstMs = firstMs;
    this.intervalMs = intervalMs;
    const countBefore = (timeMs: number): number => Math.max(0, Math.ceil((timeMs - firstMs) / intervalMs));
    this.firstMeasured = countBefore(fromMs);
    this.count = countBefore(untilMs);
  }

  /** The number of requests that are due at or before this time. */
  dueBy(nowMs: number): number {
    return Math.min(this.count, Math.max(0, Math.floor((nowMs - this.firstMs) / this.intervalMs) + 1));
  }

  /** Records how long the requests from `start` up to, but not including, `end` have waited. */
  record(latencies: LatencyHistogram, start: number, end: number, nowMs: number): void {
    const first = Math.max(start, this.firstMeasured);
    const step = Math.ceil((end - first) / MAX_RECORDED_GROUPS);
    for (let request = first; request < end; request += step) {
      const dueMs = this.firstMs + request * this.intervalMs;
      latencies.record((nowMs - dueMs) * 1000, Math.min(step, end - request));
    }
  }
}
