/**
 * How values were spread in the last five to ten minutes. Who looks at percentiles wants to know how it is now: over months, a
 * bad hour would not show.
 *
 * To record a value costs the same however many there were, and so does the memory.
 */
import { LatencyHistogram } from '#runtime/latency-histogram.js';

const PERIOD_MS = 300_000;

export class SlidingWindowHistogram {
  /** Of this period and of the one before; null when nothing came. */
  private current: LatencyHistogram | null = null;
  private previous: LatencyHistogram | null = null;
  private endMs = Number.NEGATIVE_INFINITY;

  /** @param occurrences how often it came @param nowMs monotonic */
  record(value: number, occurrences: number, nowMs: number): void {
    if (nowMs >= this.endMs) this.rotate(nowMs);
    this.current ??= new LatencyHistogram();
    this.current.record(value * 1000, occurrences);
  }

  /**
   * @param percents above 0, up to 100
   * @returns for each the value that so many did not exceed; `NaN` when nothing came
   */
  percentiles(percents: readonly number[], nowMs: number): number[] {
    if (nowMs >= this.endMs) this.rotate(nowMs);
    const merged = new LatencyHistogram();
    for (const part of [this.current, this.previous]) if (part) merged.add(part);
    return percents.map((percent) => (merged.count === 0 ? Number.NaN : merged.percentileUs(percent) / 1000));
  }

  reset(): void {
    this.current = null;
    this.previous = null;
  }

  private rotate(nowMs: number): void {
    this.previous = nowMs < this.endMs + PERIOD_MS ? this.current : null;
    this.current = null;
    this.endMs = nowMs + PERIOD_MS;
  }
}
