import { describe, expect, test } from 'vitest';
import { parseTopologies } from '../servers/topology.js';
import { measurementsOf } from './measurements.js';
import { sampleLoad, samplePage, sampleRun } from './sample-runs.js';

test('ensembles, roles, TLS and a fixed rate have their own IDs', () => {
  const loads = [sampleLoad('set 1:1')];
  const page = samplePage(
    sampleRun({ loads }),
    sampleRun({ loads }, { members: 3, layouts: parseTopologies('3+1') }),
    sampleRun({ loads: [sampleLoad('set 5 1:1')] }, { layouts: parseTopologies('1,5') }),
    sampleRun({ loads: [sampleLoad('set 1:1 follower')] }, { members: 3, isPerRole: true }),
    sampleRun({ loads }, { isTls: true }),
    sampleRun({ loads }, { rate: 100 }),
  );
  expect(measurementsOf(page).map(({ id }) => id)).toEqual([
    'set-1-1',
    'set-1-1-on-3+1',
    'set-1-1-on-5',
    'set-1-1-on-3-follower',
    'set-1-1-tls',
    'set-1-1-at-100',
  ]);
});

test('a JVM that was still compiling in most rounds gets a note', () => {
  const notesWith = (...compilerCores: number[]): unknown => {
    const { name, rounds } = sampleLoad('set 1:1');
    const compiling = rounds.map((round, i) =>
      round.map((each, server) => ({ ...each, compilerCores: server * (compilerCores[i] ?? 0) })),
    );
    return measurementsOf(samplePage(sampleRun({ loads: [{ name, rounds: compiling }] })))[0]?.notes;
  };
  expect(notesWith(0.3, 0.01, 0.01)).toEqual([]);
  expect(notesWith(0.3, 0.3, 0.01)).toEqual([expect.stringContaining('still compiling')]);
});

test.each([
  { nio: 1000, netty: 500, notes: [] },
  { nio: 500, netty: 1000, notes: [expect.stringContaining('Netty')] },
])("Apache's faster transport counts: $nio ops/s by default, and $netty with Netty", ({ nio, netty, notes }) => {
  const loads = [sampleLoad('get 1:1', Array(3).fill([2000, nio, netty, 4000]))];
  const [result] = measurementsOf(samplePage(sampleRun({ loads, servers: ['ours', 'apache', 'netty', 'ceiling'] })));
  const means = result?.metrics[0]?.others.map(({ name, value }) => `${name} ${Math.round(value.mean)}`);
  expect([means, result?.notes]).toEqual([['Apache 1000', 'Ceiling 4000'], notes]);
});

describe('verdicts on throughput and p99 latency', () => {
  test.each([
    { verdict: 'faster', ours: [128, 130, 132] },
    { verdict: 'slower', ours: [79, 80, 81] },
    { verdict: 'no difference', ours: [99, 100, 101] },
    { verdict: 'too noisy to tell', ours: [110, 150, 160] },
  ])('$ours against 100 ops/s is $verdict', ({ verdict, ours }) => {
    const rounds = ours.map((ops) => [ops, 100]);
    const [result] = measurementsOf(samplePage(sampleRun({ loads: [sampleLoad('get 1:1', rounds)] })));
    expect(result?.metrics.map(({ better, others }) => [better, others[0]?.comparison?.verdict])).toEqual([
      ['higher', verdict],
      ['lower', verdict],
    ]);
  });
});
