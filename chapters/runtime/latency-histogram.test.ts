import { describe, expect, test } from 'vitest';
import { LatencyHistogram } from '#runtime/latency-histogram.js';

describe('LatencyHistogram', () => {
  test('a percentile is at most 1% above the exact value', () => {
    const latencies = spreadOverDecades(20_000);
    const histogram = new LatencyHistogram();
    for (const latency of latencies) histogram.record(latency);
    const sorted = latencies.toSorted((a, b) => a - b);
    for (const percent of [0.01, 1, 10, 25, 50, 75, 90, 99, 99.9, 99.99, 100]) {
      const exact = sorted[Math.ceil((percent / 100) * sorted.length) - 1] as number;
      // Rounding to whole ticks can lose half a tick.
      expect(histogram.percentileUs(percent), `p${percent}`).toBeGreaterThanOrEqual(exact - 0.05);
      expect(histogram.percentileUs(percent), `p${percent}`).toBeLessThanOrEqual(exact * 1.01 + 0.05);
    }
  });

  test('small values are accurate to one tick', () => {
    const histogram = new LatencyHistogram();
    for (let ticks = 0; ticks < 256; ticks++) histogram.record(ticks / 10);
    expect(histogram.percentileUs(50)).toBe(12.7);
    expect(histogram.percentileUs(100)).toBe(25.5);
  });

  test("a bucket's upper bound is never below its values, around every power of two", () => {
    for (let power = 0; power < 31; power++) {
      for (const ticks of [2 ** power - 1, 2 ** power, 2 ** power + 1]) {
        const histogram = new LatencyHistogram();
        histogram.record(ticks / 10);
        // Record a larger value, so that the percentile is not clamped to the maximum.
        histogram.record(214_000_000);
        expect(histogram.percentileUs(50)).toBeGreaterThanOrEqual(ticks / 10);
        expect(histogram.percentileUs(50)).toBeLessThanOrEqual((ticks / 10) * 1.01);
      }
    }
  });

  test('does not understate a value beyond the last bucket', () => {
    const histogram = new LatencyHistogram();
    histogram.record(500_000_000);
    expect(histogram.percentileUs(50)).toBe(500_000_000);
  });

  test('records several occurrences of a latency at once', () => {
    const histogram = new LatencyHistogram();
    histogram.record(10, 98);
    histogram.record(20);
    histogram.record(400);
    expect(histogram.count).toBe(100);
    expect(histogram.percentileUs(98)).toBe(10);
    expect(histogram.percentileUs(98.5)).toBe(20);
    expect(histogram.percentileUs(99)).toBe(20);
    expect(histogram.percentileUs(100)).toBe(400);
  });

  test('counts a value beyond the last bucket, and keeps the exact maximum', () => {
    const histogram = new LatencyHistogram();
    histogram.record(500_000_000);
    expect(histogram.count).toBe(1);
    expect(histogram.maxUs).toBe(500_000_000);
  });

  test('a new histogram is empty', () => {
    const histogram = new LatencyHistogram();
    expect(histogram.count).toBe(0);
    expect(histogram.percentileUs(99)).toBe(0);
  });
});

/** Returns deterministic, log-uniformly distributed latencies from 1 µs to 10 s. */
function spreadOverDecades(count: number): number[] {
  let state = 1;
  return Array.from({ length: count }, () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return 10 ** ((state / 2 ** 32) * 7);
  });
}
