/** Summary statistics for a small number of rounds: the median, minimum and maximum. */
import { median } from '#runtime/median.js';

export interface Spread {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

export function spreadOf(values: readonly number[]): Spread {
  return { median: median(values), min: Math.min(...values), max: Math.max(...values) };
}

/**
 * Returns the spread of the per-round ratios `ours / theirs`. The two values of a round are measured back to back, so
 * background load affects both.
 * @throws {RangeError} if the numbers of rounds differ
 */
export function ratioSpread(ours: readonly number[], theirs: readonly number[]): Spread {
  if (ours.length !== theirs.length) throw new RangeError(`cannot compare ${ours.length} rounds with ${theirs.length}`);
  return spreadOf(ours.map((value, round) => value / (theirs[round] as number)));
}
