/**
 * The API for `labs/NN-name/grade.bench.ts`. A benchmark grades how the running time grows with the input size, never
 * the absolute time.
 */
import type { CheckInfo } from '../grading/result.js';

export interface SlopeCheck extends Omit<CheckInfo, 'points'> {
  readonly points?: number;
  /** What the size counts: `sessions`. */
  readonly unit: string;
  readonly sizes: readonly number[];
  /** The highest allowed exponent of growth: 1 is linear, 2 is quadratic. */
  readonly limit: number;
  /** Does the untimed setup for a size, and returns the work to time. */
  readonly prepare: (size: number) => () => void;
}

/** Only supplies the type. */
export const slope = (check: SlopeCheck): SlopeCheck => check;

/** The exponent of the best-fitting power law: the slope of a least-squares line through the logarithms. */
export function logLogSlope(sizes: readonly number[], times: readonly number[]): number {
  const xs = sizes.map(Math.log);
  const ys = times.map(Math.log);
  const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;
  const [meanX, meanY] = [mean(xs), mean(ys)];
  const covariance = mean(xs.map((x, index) => (x - meanX) * ((ys[index] as number) - meanY)));
  return covariance / mean(xs.map((x) => (x - meanX) ** 2));
}

/**
 * Describes a slope in terms of factors.
 * @param growth the ratio of the largest size to the smallest
 * @param slope the measured exponent
 */
export function formatGrowth(unit: string, growth: number, slope: number, limit: number): string {
  return (
    `${growth}x the ${unit} took ${formatFactor(growth ** slope)} the time ` +
    `(linear: ${growth}x, limit: ${formatFactor(growth ** limit)})`
  );
}

export const formatFactor = (factor: number): string => `${factor.toFixed(factor < 10 ? 1 : 0)}x`;
