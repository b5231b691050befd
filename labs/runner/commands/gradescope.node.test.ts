import { expect, test } from 'vitest';
import type { CheckResult, Cost } from '../grading/result.js';
import { toLeaderboard } from './gradescope.node.js';

function check(state: CheckResult['state'], terms?: Partial<Cost>): CheckResult {
  const text = { id: '', gap: '07.1', name: '', invariant: '', points: 0, state, failure: null };
  if (terms === undefined) return { ...text, layer: 'unit' };
  return { ...text, layer: 'budget', cost: { unit: '', used: 5, reference: 9, limit: 8, ...terms } };
}

const BUDGETS = [
  check('failed', { leaderboard: 'Throughput', isMinimum: true }),
  check('passed', { leaderboard: 'Latency' }),
  check('passed', {}),
];

test('a correct answer is ranked, even if it misses a target', () => {
  expect(toLeaderboard({ checks: [check('passed'), ...BUDGETS], obstacle: null })).toEqual([
    { name: 'Throughput', value: 5, order: 'desc' },
    { name: 'Latency', value: 5, order: 'asc' },
  ]);
});

test('an incorrect answer is not ranked', () => {
  expect(toLeaderboard({ checks: [check('failed'), ...BUDGETS], obstacle: null })).toEqual([]);
});
