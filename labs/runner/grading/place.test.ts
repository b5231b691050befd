import { expect, test } from 'vitest';
import { describeRegression, FIRST_PLACE, placeAfter, stepReached } from './place.js';
import type { CheckResult } from './result.js';

const STATES = { '+': 'passed', '-': 'failed', '?': 'unwritten', '.': 'not run' } as const;

/** A lab of four steps: the checks of the first three, and then a graded one for each of two gaps. */
function resultOf(marks: string) {
  const checks = [...marks].map((mark, index) => ({
    layer: index < 3 ? 'step' : 'unit',
    gap: index < 3 ? `step-${index + 1}` : `33.${index - 2}`,
    state: STATES[mark as keyof typeof STATES],
    failure: '-?'.includes(mark) ? {} : null,
  }));
  return { checks: checks as unknown as CheckResult[] };
}

const climb = (...runs: string[]) => runs.map(resultOf).reduce((place, run) => placeAfter(run, place), FIRST_PLACE);

test.each([
  ['?....', 1],
  ['+-...', 2],
  ['+-+--', 2],
  ['++++-', 4],
  ['+++++', 4],
  ['+....', null],
  ['..-..', null],
  ['', null],
])('the step reached with %j is %s', (marks, step) => {
  expect(stepReached(resultOf(marks))).toBe(step);
});

test.each([
  ['passing a step moves on', ['-....', '++-..'], 3, 'step-3'],
  ['a regression keeps the step and its hints', ['++-..', '-....'], 3, 'step-3'],
  ['grading everything does not skip ahead', ['+-.--'], 2, 'step-2'],
  ['nor does a single check', ['+-...', '..-..', '....-'], 2, 'step-2'],
  ['a single check has its own hints if the step is unknown', ['....-'], 1, '33.2'],
  ['the last step has the hints of its gaps', ['+++-.', '++++-'], 4, '33.2'],
  ['and keeps them in a regression', ['++++-', '+-...'], 4, '33.2'],
  ['the starter begins again', ['++++-', '?....'], 1, 'step-1'],
])('%s', (_name, runs, step, gap) => {
  expect(climb(...runs)).toEqual({ step, gap });
});

test('only the check of an earlier step is a regression', () => {
  const descriptions = resultOf('-----').checks.map((check) => describeRegression(check, climb('+-...')));
  expect(descriptions).toEqual([expect.stringContaining('Step 1 passed before'), null, null, null, null]);
});
