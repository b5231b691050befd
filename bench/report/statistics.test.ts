import { describe, expect, test } from 'vitest';
import { median } from '#runtime/median.js';
import { ratioSpread, spreadOf } from './statistics.js';

describe('round statistics', () => {
  test('the median is the middle value, or the mean of the two middle values', () => {
    expect(median([30, 10, 20])).toBe(20);
    expect(median([40, 10, 20, 30])).toBe(25);
    expect(median([7])).toBe(7);
  });

  test('the median sorts numerically', () => {
    expect(median([9, 10, 100])).toBe(10);
  });

  test('the median of an empty list throws', () => {
    expect(() => median([])).toThrow(RangeError);
  });

  test('spreadOf does not modify its input', () => {
    const rounds = [3, 1, 2];
    expect(spreadOf(rounds)).toEqual({ median: 2, min: 1, max: 3 });
    expect(rounds).toEqual([3, 1, 2]);
  });

  test('ratios are computed per round, not between medians', () => {
    // The ratio of the medians would be 200 / 100 = 2.
    expect(ratioSpread([100, 200, 900], [100, 50, 300])).toEqual({ median: 3, min: 1, max: 4 });
  });

  test('ratioSpread rejects different numbers of rounds', () => {
    expect(() => ratioSpread([1, 2], [1])).toThrow('cannot compare 2 rounds with 1');
  });
});
