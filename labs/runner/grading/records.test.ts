import { expect, test } from 'vitest';
import { describeRecords, withNewBests } from './records.js';
import type { CheckResult, Cost } from './result.js';

const CHECK = { gap: '07.1', invariant: '', points: 0, state: 'passed', failure: null } as const;

function budget(id: string, used: number, terms: Partial<Cost> = {}): CheckResult {
  return {
    ...CHECK,
    id,
    name: id,
    layer: 'budget',
    cost: { unit: '', used, reference: 5, limit: 7, ideal: 1, ...terms },
  };
}

const throughput = (id: string, used: number): CheckResult => budget(id, used, { isMinimum: true });
const challenge = (used: number): CheckResult => budget('m7', used, { isMinimum: true, isChallenge: true });

test('a best is the highest throughput, or the lowest latency', () => {
  const bests = { m1: 5, m3: 5 };
  expect(withNewBests(bests, [throughput('m1', 6), budget('m3', 6)])).toEqual({ m1: 6, m3: 5 });
  expect(withNewBests(bests, [throughput('m1', 4), budget('m3', 4)])).toEqual({ m1: 5, m3: 4 });
});

test('checks of the same workload share a best, and an ordinary budget has none', () => {
  const ordinary = { ...budget('m3', 6), cost: { unit: '', used: 6, reference: 5, limit: 7 } };
  const checks = [throughput('m1', 6), { ...throughput('m2', 6), name: 'm1' }, ordinary];
  expect(withNewBests({}, checks)).toEqual({ m1: 6 });
});

test('an incorrect answer sets no record', () => {
  const checks: CheckResult[] = [{ ...CHECK, id: 'u1', name: '', layer: 'unit', state: 'failed' }, throughput('m1', 9)];
  expect(withNewBests({ m1: 5 }, checks)).toEqual({ m1: 5 });
  expect(describeRecords({ m1: 5 }, checks)).toEqual([]);
});

test('the remarks compare a figure with the best, the reference and the challenge', () => {
  expect(describeRecords({}, [challenge(5)])).toEqual([]);
  expect(describeRecords({ m7: 8 }, [challenge(6)])).toEqual(['m7: 6. Your best is 8. You beat the reference.']);
  expect(describeRecords({ m7: 6 }, [challenge(7)])).toEqual([
    'm7: 7. A new best, after 6. You beat the reference. You have met the challenge.',
  ]);
});
