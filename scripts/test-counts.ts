/** Adds up how the parts of `npm test` went. */
import type { VitestOutcome } from '#testing/harness/outcome-reporter.node.js';

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

export const nothing: Counts = { passed: 0, failed: 0, skipped: 0 };

export function add(a: Counts, b: Counts): Counts {
  return { passed: a.passed + b.passed, failed: a.failed + b.failed, skipped: a.skipped + b.skipped };
}

/** A part that is not counted test by test. */
export const countOfPart = (exitCode: number): Counts =>
  exitCode === 0 ? { ...nothing, passed: 1 } : { ...nothing, failed: 1 };

/**
 * @param outcome null when vitest wrote none
 * @param exitCode what vitest ended with: not 0 without a failure is one too
 */
export function countOfVitest(outcome: VitestOutcome | null, exitCode: number): Counts {
  const { passed, skipped, failures } = outcome ?? { ...nothing, failures: [] };
  return { passed, skipped, failed: failures.length || countOfPart(exitCode).failed };
}

/** The last line of `npm test`. */
export const sumLine = ({ passed, failed, skipped }: Counts): string =>
  `${passed} passed, ${failed} failed${skipped === 0 ? '' : `, ${skipped} skipped`}`;
