import { expect, test } from 'vitest';
import { Attempt } from '../checks/attempt.js';
import { formatReport, formatReportTail, type ReportContext } from '../report/report.js';
import { Theme } from '../report/theme.js';
import { withSafetyCap } from './cap.js';
import { toFailure } from './failure.js';
import { FIRST_PLACE } from './place.js';
import type { CheckResult, GradeResult } from './result.js';
import type { SafetyInvariant } from './safety.js';

function failedCheck(id: string, invariant: SafetyInvariant | undefined): CheckResult {
  const attempt = new Attempt();
  try {
    return attempt.safety(invariant).fail('one', 'two', 'the leaders');
  } catch (error) {
    const failure = toFailure(error, { ...attempt.trace(), printed: '' }, null);
    return { id, layer: 'simulation', gap: '15.2', name: id, invariant: '', points: 1, state: 'failed', failure };
  }
}

const resultOf = (points: number, ...checks: CheckResult[]): GradeResult => ({
  lab: '15-fast-leader-election',
  points,
  of: 33,
  state: 'failed',
  layers: {
    types: 'passed',
    step: 'none',
    unit: 'passed',
    simulation: 'failed',
    comparison: 'none',
    search: 'none',
    budget: 'none',
    corner: 'none',
    benchmark: 'none',
  },
  checks,
  obstacle: null,
  ran: null,
  modules: [],
  seconds: 0,
});

const STALLS = failedCheck('s1', undefined);
const UNSAFE = resultOf(30, STALLS, failedCheck('s2', 'one-leader'), failedCheck('s3', 'one-leader'));

test('a violation caps the points at half, rounded down, even if another failure comes first', () => {
  expect(withSafetyCap(UNSAFE, false)).toMatchObject({ points: 16, pointsBeforeCap: 30, violated: ['one-leader'] });
});

test('any other failure leaves the result as it is', () => {
  expect(withSafetyCap(resultOf(30, STALLS), false)).toStrictEqual(resultOf(30, STALLS));
});

test('the invariant is named even if the cap is off, or above the points', () => {
  expect(withSafetyCap(UNSAFE, true)).toStrictEqual({ ...UNSAFE, violated: ['one-leader'] });
  const low = { ...UNSAFE, points: 9 };
  expect(withSafetyCap(low, false)).toStrictEqual({ ...low, violated: ['one-leader'] });
});

test('the report names the invariant and its check, and explains a capped score', () => {
  const context: ReportContext = {
    title: '',
    number: '15',
    path: '',
    source: '',
    gapTitles: new Map(),
    place: FIRST_PLACE,
    hints: { shown: 0, total: 0 },
  };
  const theme = new Theme({ width: 80, hasColor: false, hasUnicode: true });
  const reportOf = (isUncapped: boolean): string => formatReport(withSafetyCap(UNSAFE, isUncapped), context, theme);
  expect(reportOf(false)).toContain(`
  16 of 33 points

  Unsafe        s2 violates one-leader: There is at most one leader.
                An unsafe answer earns at most half of the points, although its
                checks add up to 30.
`);
  expect(formatReportTail(withSafetyCap(UNSAFE, false), context, theme)).toContain('s2 violates one-leader');
  expect(reportOf(true)).toContain(`
  30 of 33 points

  Unsafe        s2 violates one-leader: There is at most one leader.

`);
});
