/**
 * What `labs/NN-name/grade.bench.ts` is written with. Nothing is judged by how long it takes, only by how the time grows with
 * the size: that is what the users of a server feel.
 */
import type { CheckInfo } from '../grading/result.js';

export interface SlopeCheck extends Omit<CheckInfo, 'points'> {
  readonly points?: number;
  /** What there are so many of: `sessions`. */
  readonly unit: string;
  readonly sizes: readonly number[];
  /** Time grows as the size to this power, at most. Work in proportion to the size is 1, its square is 2. */
  readonly limit: number;
  /** @returns the work to be measured, of a size; what goes before is not */
  readonly prepare: (size: number) => () => void;
}

/** For the type. */
export const slope = (check: SlopeCheck): SlopeCheck => check;

/** The exponent of the power law that fits times best: the slope of a line through the logarithms. */
export function logLogSlope(sizes: readonly number[], times: readonly number[]): number {
  const xs = sizes.map(Math.log);
  const ys = times.map(Math.log);
  const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;
  const [meanX, meanY] = [mean(xs), mean(ys)];
  const covariance = mean(xs.map((x, index) => (x - meanX) * ((ys[index] as number) - meanY)));
  return covariance / mean(xs.map((x) => (x - meanX) ** 2));
}

/**
 * What a slope means, for people.
 * @param growth so many times as many things
 * @param slope the power by which the time grows with their number
 */
export function formatGrowth(unit: string, growth: number, slope: number, limit: number): string {
  return (
    `${growth} times the ${unit} take ${formatFactor(growth ** slope)} the time; ` +
    `in proportion it would be ${growth} times, and up to ${formatFactor(growth ** limit)} is allowed`
  );
}

export const formatFactor = (factor: number): string => `${factor.toFixed(factor < 10 ? 1 : 0)} times`;
