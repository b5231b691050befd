import { expect, test } from 'vitest';
import { SlidingWindowHistogram } from '#runtime/sliding-window-histogram.js';

const MINUTE_MS = 60_000;

test('percentiles are those of the last minutes, whatever was before', () => {
  const spread = new SlidingWindowHistogram();
  expect(spread.percentiles([50], 0)).toEqual([Number.NaN]);
  // A bad night.
  spread.record(1000, 1_000_000, 0);
  expect(spread.percentiles([50, 99], MINUTE_MS)).toEqual([1000, 1000]);
  // A good morning: at first it is only half of the truth.
  spread.record(1, 900_000, 6 * MINUTE_MS);
  expect(spread.percentiles([50], 6 * MINUTE_MS)).toEqual([1000]);
  spread.record(1, 99, 12 * MINUTE_MS);
  spread.record(30, 1, 12 * MINUTE_MS);
  const [median = 0, most] = spread.percentiles([50, 100], 12 * MINUTE_MS);
  expect(median).toBeCloseTo(1, 1);
  expect(most).toBe(30);
  // Nobody has come for a while.
  expect(spread.percentiles([50], 60 * MINUTE_MS)).toEqual([Number.NaN]);
});

test('what is reset has said nothing', () => {
  const spread = new SlidingWindowHistogram();
  spread.record(5, 1, 0);
  spread.reset();
  expect(spread.percentiles([50], 0)).toEqual([Number.NaN]);
});
