/**
 * A histogram of the last five to ten minutes. Percentiles should reflect current behavior, and a bad hour would be
 * invisible in months of data. Older values are kept apart, for reports that cover the time since startup.
 *
 * Recording a value takes constant time, and memory use is bounded.
 */
import { LatencyHistogram } from '#runtime/latency-histogram.js';

const PERIOD_MS = 300_000;

export class SlidingWindowHistogram {
  /** The histograms of the current and previous periods; null for a period without values. */
  private current: LatencyHistogram | null = null;
  private previous: LatencyHistogram | null = null;
  private expired: LatencyHistogram | null = null;
  private endMs = Number.NEGATIVE_INFINITY;

  /**
   * @param occurrences how many times to record the value
   * @param nowMs the monotonic time
   */
  record(value: number, occurrences: number, nowMs: number): void {
    if (nowMs >= this.endMs) this.rotate(nowMs);
    this.current ??= new LatencyHistogram();
    this.current.record(value * 1000, occurrences);
  }

  /**
   * @param percents each greater than 0 and at most 100
   * @returns the value at each percentile; `NaN` if the window is empty
   */
  percentiles(percents: readonly number[], nowMs: number): number[] {
    if (nowMs >= this.endMs) this.rotate(nowMs);
    return percentilesOf([this.current, this.previous], percents);
  }

  /** Like `percentiles`, for all values since the last reset. */
  cumulativePercentiles(percents: readonly number[]): number[] {
    return percentilesOf([this.current, this.previous, this.expired], percents);
  }

  reset(): void {
    this.expired = null;
    this.current = null;
    this.previous = null;
  }

  private rotate(nowMs: number): void {
    const isRecent = nowMs < this.endMs + PERIOD_MS;
    this.expire(this.previous);
    if (!isRecent) this.expire(this.current);
    this.previous = isRecent ? this.current : null;
    this.current = null;
    this.endMs = nowMs + PERIOD_MS;
  }

  private expire(period: LatencyHistogram | null): void {
    if (this.expired === null) this.expired = period;
    else if (period) this.expired.add(period);
  }
}

function percentilesOf(parts: readonly (LatencyHistogram | null)[], percents: readonly number[]): number[] {
  const merged = new LatencyHistogram();
  for (const part of parts) if (part) merged.add(part);
  return percents.map((percent) => (merged.count === 0 ? Number.NaN : merged.percentileUs(percent) / 1000));
}
