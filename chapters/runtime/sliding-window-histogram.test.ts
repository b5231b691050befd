import { expect, test } from 'vitest';
import { SlidingWindowHistogram } from '#runtime/sliding-window-histogram.js';

const MINUTE_MS = 60_000;

test('percentiles reflect only the last few minutes', () => {
  const histogram = new SlidingWindowHistogram();
  expect(histogram.percentiles([50], 0)).toEqual([Number.NaN]);
  // A period of high latency.
  histogram.record(1000, 1_000_000, 0);
  expect(histogram.percentiles([50, 99], MINUTE_MS)).toEqual([1000, 1000]);
  // Latency recovers, but the window still includes the slow period.
  histogram.record(1, 900_000, 6 * MINUTE_MS);
  expect(histogram.percentiles([50], 6 * MINUTE_MS)).toEqual([1000]);
  histogram.record(1, 99, 12 * MINUTE_MS);
  histogram.record(30, 1, 12 * MINUTE_MS);
  const [median = 0, max] = histogram.percentiles([50, 100], 12 * MINUTE_MS);
  expect(median).toBeCloseTo(1, 1);
  expect(max).toBe(30);
  // After an idle period the window is empty.
  expect(histogram.percentiles([50], 60 * MINUTE_MS)).toEqual([Number.NaN]);
  expect(histogram.cumulativePercentiles([47, 48]).map(Math.round)).toEqual([1, 1000]);
  histogram.reset();
  expect(histogram.cumulativePercentiles([50])).toEqual([Number.NaN]);
});

test('reset empties the window', () => {
  const histogram = new SlidingWindowHistogram();
  histogram.record(5, 1, 0);
  histogram.reset();
  expect(histogram.percentiles([50], 0)).toEqual([Number.NaN]);
});
