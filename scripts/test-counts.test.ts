import { expect, test } from 'vitest';
import { addCounts, countsFromExitCode, countsFromVitest, formatCounts, ZERO_COUNTS } from './test-counts.js';

const outcome = {
  passed: 5,
  skipped: 4,
  unsupported: [],
  failures: ['a.test.ts > sums up\nError: 3', 'a.test.ts > the file'],
};

test('a part counts as one', () => {
  expect(countsFromExitCode(0)).toEqual({ passed: 1, failed: 0, skipped: 0 });
  expect(countsFromExitCode(2)).toEqual({ passed: 0, failed: 1, skipped: 0 });
});

test("vitest's tests are counted one by one", () => {
  expect(countsFromVitest(outcome, 1)).toEqual({ passed: 5, failed: 2, skipped: 4 });
});

test('a nonzero exit code without a reported failure counts as one failure', () => {
  expect(countsFromVitest({ ...outcome, failures: [] }, 1)).toEqual({ passed: 5, failed: 1, skipped: 4 });
  expect(countsFromVitest(null, 1)).toEqual({ passed: 0, failed: 1, skipped: 0 });
});

test('the summary line totals all parts', () => {
  const sum = [countsFromExitCode(0), countsFromExitCode(1), countsFromVitest(outcome, 1)].reduce(
    addCounts,
    ZERO_COUNTS,
  );
  expect(formatCounts(sum)).toBe('6 passed, 3 failed, 4 skipped');
  expect(formatCounts(countsFromExitCode(0))).toBe('1 passed, 0 failed');
});
