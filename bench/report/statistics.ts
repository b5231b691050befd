/** The few numbers that a handful of rounds can honestly give: a middle and the two ends. */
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
 * How many times `ours` is of `theirs`, round by round: the two numbers of a pair were measured one right after the
 * other, so what the machine did meanwhile touched both.
 * @throws {RangeError} when the rounds don't pair up
 */
export function ratioSpread(ours: readonly number[], theirs: readonly number[]): Spread {
  if (ours.length !== theirs.length) throw new RangeError(`${ours.length} rounds against ${theirs.length}`);
  return spreadOf(ours.map((value, round) => value / (theirs[round] as number)));
}
