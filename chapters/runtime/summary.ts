/**
 * What was measured many times, in a few numbers: how often, and the least, the most and the mean.
 *
 * @apache metrics.Summary
 */
import { SlidingWindowHistogram } from '#runtime/sliding-window-histogram.js';

export class Summary {
  count = 0;
  sum = 0;
  /** 0 as long as nothing was measured, as `max` and `average`. */
  min = 0;
  max = 0;
  /** How the values were spread lately; null where nobody asks for it. */
  readonly spread: SlidingWindowHistogram | null;

  constructor(spread: SlidingWindowHistogram | null = null) {
    this.spread = spread;
  }

  /** One that has a `spread`. */
  static spread(): Summary {
    return new Summary(new SlidingWindowHistogram());
  }

  /** @param nowMs monotonic; needed for the `spread` */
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
