import { expect, test } from 'vitest';
import { failureOf, formatProgress, formatReport } from '#tests/faults/report.js';
import type { FaultResult, RoundResult } from '#tests/faults/round.node.js';

const fault: FaultResult = { name: 'fsync-follower-short', heldMs: 45_000, recoveryMs: 1200, inconclusive: null };
const history = { acknowledgedWrites: 100, reads: 50, transactions: 110, leaderChanges: 2 };
const round: RoundResult = { seed: 7, faults: [fault], history, peakRssBytes: 90 * 2 ** 20, failure: null };

test('the report adds up the rounds, and fits 80 columns', () => {
  const slower = { ...round, faults: [{ ...fault, recoveryMs: 3400, inconclusive: 'the machine was busy' }] };
  const lines = formatReport([round, slower]).split('\n');
  expect(lines).toContain('fsync-follower-short         2             1             3.4 s');
  expect(lines).toContain('Operations:      200 acknowledged writes, 100 reads');
  expect(lines.at(-1)).toBe('PASSED');
  for (const line of [...lines, formatProgress(fault)]) expect(line.length).toBeLessThanOrEqual(80);
});

test('a failure names the seed, the fault, the check and the saved files', () => {
  const failure = { during: 'kill-all', message: 'trees-converge: /a differs', savedIn: '/saved' };
  expect(failureOf([round, { ...round, seed: 8, history: null, failure }])).toBe(
    'seed 8, during kill-all\ntrees-converge: /a differs\nServer logs, data and the history are in /saved',
  );
});

test('a run that exercised nothing fails', () => {
  expect(failureOf([{ ...round, faults: [] }])).toBe('no fault was injected');
  expect(failureOf([{ ...round, history: { ...history, acknowledgedWrites: 0 } }])).toBe('no write was acknowledged');
  expect(failureOf([{ ...round, history: { ...history, reads: 0 } }])).toBe('no read was answered');
});
