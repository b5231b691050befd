import { expect, test } from 'vitest';
import { SlidingWindowHistogram } from '#runtime/sliding-window-histogram.js';

const MINUTE_MS = 60_000;

test('percentiles reflect only the last few minutes', () => {
  const spread = new SlidingWindowHistogram();
  expect(spread.percentiles([50], 0)).toEqual([Number.NaN]);
  // A period of high latency.
  spread.record(1000, 1_000_000, 0);
  expect(spread.percentiles([50, 99], MINUTE_MS)).toEqual([1000, 1000]);
  // Latency recovers, but the window still includes the slow period.
  spread.record(1, 900_000, 6 * MINUTE_MS);
  expect(spread.percentiles([50], 6 * MINUTE_MS)).toEqual([1000]);
  spread.record(1, 99, 12 * MINUTE_MS);
  spread.record(30, 1, 12 * MINUTE_MS);
  const [median = 0, most] = spread.percentiles([50, 100], 12 * MINUTE_MS);
  expect(median).toBeCloseTo(1, 1);
  expect(most).toBe(30);
  // After an idle period the window is empty.
  expect(spread.percentiles([50], 60 * MINUTE_MS)).toEqual([Number.NaN]);
});

test('reset empties the window', () => {
  const spread = new SlidingWindowHistogram();
  spread.record(5, 1, 0);
  spread.reset();
  expect(spread.percentiles([50], 0)).toEqual([Number.NaN]);
});
