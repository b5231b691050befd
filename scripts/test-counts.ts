/** Totals the results of the parts of `npm test`. */
import type { VitestOutcome } from '#tests/harness/outcome-reporter.node.js';

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

export const ZERO_COUNTS: Counts = { passed: 0, failed: 0, skipped: 0 };

export function addCounts(a: Counts, b: Counts): Counts {
  return { passed: a.passed + b.passed, failed: a.failed + b.failed, skipped: a.skipped + b.skipped };
}

/** Counts a whole part as one test. */
export const countsFromExitCode = (exitCode: number): Counts =>
  exitCode === 0 ? { ...ZERO_COUNTS, passed: 1 } : { ...ZERO_COUNTS, failed: 1 };

/**
 * @param outcome null if Vitest wrote no outcome file
 * @param exitCode a nonzero code counts as one failure if none was reported
 */
export function countsFromVitest(outcome: VitestOutcome | null, exitCode: number): Counts {
  const { passed, skipped, failures } = outcome ?? { ...ZERO_COUNTS, failures: [] };
  return { passed, skipped, failed: failures.length || countsFromExitCode(exitCode).failed };
}

/** The last line of `npm test`. */
export const formatCounts = ({ passed, failed, skipped }: Counts): string =>
  `${passed} passed, ${failed} failed${skipped === 0 ? '' : `, ${skipped} skipped`}`;
