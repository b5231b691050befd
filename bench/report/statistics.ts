/**
 * The statistic and the verdict behind every comparison: in the labs, in `npm run bench`, on the site and in the README.
 *
 * A figure is the geometric mean of its rounds. The quotient of two figures is then also the geometric mean of the
 * ratios within the rounds, so bars and ratios always agree. How much those ratios scatter is the measured noise.
 *
 * The rounds must be independent, as those of `rounds.node.ts` are. A bias that repeats in every round looks like a result.
 */

export interface Spread {
  readonly mean: number;
  readonly min: number;
  readonly max: number;
}

export interface Ratio {
  readonly value: number;
  /** The confidence interval, at 99% or more. Null for a single round, whose noise is unknown. */
  readonly interval: readonly [low: number, high: number] | null;
}

export type Better = 'higher' | 'lower';

/** For memory or a count, `faster` means less. */
export type Verdict = 'faster' | 'slower' | 'no difference' | 'too noisy to tell';

/** A difference must exceed this factor, which two builds of the same code can reach. */
const MIN_DIFFERENCE = 1.05;
/** There is no difference only if the interval rules out this factor. */
const MAX_HIDDEN_DIFFERENCE = 1.2;

/**
 * A few ratios can agree by chance on a machine whose speed swings widely. So each side is also its own control: at least
 * this share of its variance from round to round counts as noise.
 */
const MIN_VARIANCE_SHARE = 0.25;

/** The 99.5th percentile of Student's t distribution, for 1 to 10 degrees of freedom. */
const T_QUANTILES = [63.66, 9.925, 5.841, 4.604, 4.032, 3.707, 3.499, 3.355, 3.25, 3.169];

export const geometricMean = (values: readonly number[]): number => Math.exp(sum(values.map(Math.log)) / values.length);

export function spreadOf(values: readonly number[]): Spread {
  return { mean: geometricMean(values), min: Math.min(...values), max: Math.max(...values) };
}

/**
 * Estimates `ours / theirs` from one pair of values per round, with a paired t-test on their logarithms.
 * @throws {RangeError} if the numbers of rounds differ
 */
export function ratioOf(ours: readonly number[], theirs: readonly number[]): Ratio {
  if (ours.length !== theirs.length) throw new RangeError(`cannot compare ${ours.length} rounds with ${theirs.length}`);
  const ratios = ours.map((each, round) => each / (theirs[round] as number));
  const value = geometricMean(ratios);
  const degrees = ratios.length - 1;
  if (degrees === 0) return { value, interval: null };
  const variance = Math.max(logVariance(ratios), MIN_VARIANCE_SHARE * (logVariance(ours) + logVariance(theirs)));
  // Beyond the table, the approximation errs by at most 2%, toward a wider interval.
  const quantile = T_QUANTILES[degrees - 1] ?? 2.576 + 6 / degrees;
  const error = Math.exp(quantile * Math.sqrt(variance / ratios.length));
  return { value, interval: [value / error, value * error] };
}

export function verdictOf({ interval }: Ratio, better: Better = 'higher'): Verdict {
  if (interval === null) return 'too noisy to tell';
  const [low, high] = interval;
  if (low > MIN_DIFFERENCE) return better === 'higher' ? 'faster' : 'slower';
  if (high < 1 / MIN_DIFFERENCE) return better === 'higher' ? 'slower' : 'faster';
  return low > 1 / MAX_HIDDEN_DIFFERENCE && high < MAX_HIDDEN_DIFFERENCE ? 'no difference' : 'too noisy to tell';
}

/** Whether the rounds show no winner. */
export const isLevel = (verdict: Verdict): boolean => verdict !== 'faster' && verdict !== 'slower';

/** `9.53 (8.82 to 10.6)`. */
export function formatRatio({ value, interval }: Ratio, separator = ' to '): string {
  return `${formatFactor(value)} (${interval?.map(formatFactor).join(separator) ?? 'one round'})`;
}

function formatFactor(factor: number): string {
  if (factor > 999) return '999+';
  if (factor < 0.1) return factor.toFixed(3);
  return factor.toFixed(factor < 10 ? 2 : factor < 100 ? 1 : 0);
}

function logVariance(values: readonly number[]): number {
  const mean = geometricMean(values);
  return sum(values.map((value) => Math.log(value / mean) ** 2)) / (values.length - 1);
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
