/**
 * A summary metric: the count, sum, minimum, maximum and average of a series of samples.
 *
 * @apache metrics.Summary
 */
import { SlidingWindowHistogram } from '#runtime/sliding-window-histogram.js';

export class Summary {
  count = 0;
  sum = 0;
  /** `min`, `max` and `average` are 0 while there are no samples. */
  min = 0;
  max = 0;
  /** The distribution of recent samples; null if this metric does not report percentiles. */
  readonly spread: SlidingWindowHistogram | null;

  constructor(spread: SlidingWindowHistogram | null = null) {
    this.spread = spread;
  }

  /** Creates a summary that also tracks percentiles. */
  static spread(): Summary {
    return new Summary(new SlidingWindowHistogram());
  }

  /** @param nowMs the monotonic time; required if the summary tracks percentiles */
  add(value: number, nowMs = 0): void {
    this.addAll(1, value, value, value);
    this.spread?.record(value, 1, nowMs);
  }

  addAll(count: number, sum: number, min: number, max: number): void {
    if (count === 0) return;
    if (this.count === 0 || min < this.min) this.min = min;
    if (this.count === 0 || max > this.max) this.max = max;
    this.sum += sum;
    this.count += count;
  }

  get average(): number {
    return this.count === 0 ? 0 : this.sum / this.count;
  }

  reset(): void {
    this.count = 0;
    this.sum = 0;
    this.min = 0;
    this.max = 0;
    this.spread?.reset();
  }
}
