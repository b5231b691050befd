import { expect, test } from 'vitest';
import { formatSteps, parseSteps } from '#tests/operations/steps.js';
import { decisiveSteps, hasPassed, type Outcome, verdictOf } from '#tests/operations/verdict.js';

const survived: Outcome = { acknowledgedWrites: 1, refusedRestores: 0, failure: null };
const failedAt = (index: number): Outcome => ({ ...survived, failure: { index, message: '', savedIn: '' } });

test('only a failure of the oracle excuses ours', () => {
  const oracles = [null, survived, failedAt(1)];
  expect(oracles.map((oracle) => verdictOf(failedAt(1), oracle))).toEqual(['failed', 'failed', 'inconclusive']);
  expect(oracles.map((oracle) => verdictOf(survived, oracle))).toEqual(['passed', 'passed', 'passed']);
});

test('the oracle runs up to the check that follows the failure', () => {
  const steps = parseSteps('start:1,2 check restart:1 check reset');
  expect(formatSteps(decisiveSteps(steps, failedAt(1)))).toBe('start:1,2 check');
  expect(formatSteps(decisiveSteps(steps, failedAt(2)))).toBe('start:1,2 check restart:1 check');
  expect(decisiveSteps(steps, failedAt(4))).toEqual(steps);
  expect(decisiveSteps(steps, survived)).toEqual(steps);
});

test('a run needs a sequence that passed, and none that failed', () => {
  expect(hasPassed(['inconclusive', 'passed'])).toBe(true);
  expect(hasPassed(['inconclusive'])).toBe(false);
  expect(hasPassed(['failed', 'passed'])).toBe(false);
});
