import { describe, expect, test } from 'vitest';
import { median } from '#runtime/median.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { formatRatio, geometricMean, isLevel, ratioOf, type Verdict, verdictOf } from './statistics.js';

describe('median', () => {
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
});

describe('ratioOf', () => {
  test('is the quotient of the two figures', () => {
    // The medians are 200 and 100, but the median of the ratios is 3.
    const [ours, theirs] = [
      [100, 200, 900],
      [100, 50, 300],
    ];
    expect(ratioOf(ours, theirs).value).toBeCloseTo(geometricMean(ours) / geometricMean(theirs));
  });

  test('a change of speed that affects both sides of a round counts for less than one that affects only one', () => {
    const ours = [130, 156, 130, 156, 130, 156];
    expect(formatRatio(ratioOf(ours, [100, 120, 100, 120, 100, 120]))).toBe('1.30 (1.16 to 1.46)');
    expect(formatRatio(ratioOf(ours, [120, 100, 120, 100, 120, 100]))).toBe('1.30 (0.94 to 1.81)');
  });

  test.each([2, 3, 6, 11, 12, 30])(
    'the interval of %d rounds misses the true ratio at most once in a hundred',
    (rounds) => {
      const intervals = simulate(10_000, rounds, 1, 0.1).map(({ interval }) => interval ?? [1, 1]);
      const misses = intervals.filter(([low, high]) => low > 1 || high < 1).length;
      expect(misses).toBeLessThan(130);
    },
  );

  test('two rounds that disagree give a very wide interval, which still fits a table', () => {
    expect(formatRatio(ratioOf([100, 400], [100, 100]))).toBe('2.00 (0.000 to 999+)');
  });

  test('rejects different numbers of rounds', () => {
    expect(() => ratioOf([1, 2], [1])).toThrow('cannot compare 2 rounds with 1');
  });
});

describe('verdictOf', () => {
  test.each<[number[], Verdict]>([
    [[128, 130, 132], 'faster'],
    [[70, 71, 72], 'slower'],
    [[103, 103, 103], 'no difference'],
    [[97, 97, 97], 'no difference'],
    [[60, 100, 160], 'too noisy to tell'],
    [[500], 'too noisy to tell'],
  ])('%j against 100 is %s', (ours, verdict) => {
    const theirs = ours.map(() => 100);
    expect(verdictOf(ratioOf(ours, theirs))).toBe(verdict);
    expect(verdictOf(ratioOf(theirs, ours), 'lower')).toBe(verdict);
  });

  test.each([
    { noise: 0.03, maxPerThousand: 0 },
    { noise: 0.1, maxPerThousand: 4 },
    { noise: 0.5, maxPerThousand: 10 },
  ])('identical servers with a noise of $noise are level', ({ noise, maxPerThousand }) => {
    const differences = simulate(5000, 6, 1, noise).filter((ratio) => !isLevel(verdictOf(ratio)));
    expect(differences.length / 5).toBeLessThanOrEqual(maxPerThousand);
  });

  // Writes per second in `npm run lab 17 bench`, with a copy of the reference on an overloaded machine.
  test.each([
    { yours: [4279, 4837, 8425, 7934], reference: [7691, 8810, 13630, 13469] },
    { yours: [265, 81, 615, 1100, 6684, 184], reference: [1344, 620, 724, 2762, 6346, 3572] },
    { yours: [1003, 628, 490, 576, 909, 510], reference: [353, 89, 79, 393, 707, 473] },
  ])('the recorded rounds $yours of identical servers are too noisy to tell', ({ yours, reference }) => {
    expect(verdictOf(ratioOf(yours, reference))).toBe('too noisy to tell');
  });

  test('eight rounds on a quiet machine find a factor of 1.3', () => {
    const found = simulate(1000, 8, 1.3, 0.07).filter((ratio) => verdictOf(ratio) === 'faster');
    expect(found.length).toBeGreaterThan(950);
  });
});

/** @param noise the standard deviation of the logarithm of one server's speed */
function simulate(runs: number, rounds: number, factor: number, noise: number) {
  const random = new SeededRandom(`${rounds} ${noise}`);
  const uniform = (): number => (random.integer(2 ** 30) + 1) / 2 ** 30;
  const normal = (): number => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform());
  const speeds = (mean: number): number[] => Array.from({ length: rounds }, () => mean * Math.exp(noise * normal()));
  return Array.from({ length: runs }, () => ratioOf(speeds(factor), speeds(1)));
}
