/**
 * How values were spread in the last five to ten minutes. Who looks at percentiles wants to know how it is now: over months, a
 * bad hour would not show.
 *
 * To record a value costs the same however many there were, and so does the memory.
 */
import { LatencyHistogram } from '#runtime/latency-histogram.js';

const PERIOD_MS = 300_000;

export class RecentHistogram {
  /** Of this period and of the one before; null when nothing came. */
  private present: LatencyHistogram | null = null;
  private earlier: LatencyHistogram | null = null;
  private endMs = Number.NEGATIVE_INFINITY;

  /** @param times how often it came @param nowMs monotonic */
  record(value: number, times: number, nowMs: number): void {
    if (nowMs >= this.endMs) this.beginPeriod(nowMs);
    this.present ??= new LatencyHistogram();
    this.present.record(value * 1000, times);
  }

  /**
   * @param percents above 0, up to 100
   * @returns for each the value that so many did not exceed; `NaN` when nothing came
   */
  percentiles(percents: readonly number[], nowMs: number): number[] {
    if (nowMs >= this.endMs) this.beginPeriod(nowMs);
    const all = new LatencyHistogram();
    for (const part of [this.present, this.earlier]) if (part) all.add(part);
    return percents.map((percent) => (all.count === 0 ? Number.NaN : all.percentileUs(percent) / 1000));
  }

  reset(): void {
    this.present = null;
    this.earlier = null;
  }

  private beginPeriod(nowMs: number): void {
    this.earlier = nowMs < this.endMs + PERIOD_MS ? this.present : null;
    this.present = null;
    this.endMs = nowMs + PERIOD_MS;
  }
}
