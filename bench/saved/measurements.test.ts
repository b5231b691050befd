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

describe('verdicts on throughput and p99 latency', () => {
  test.each([
    { verdict: 'ahead', ours: [110, 120, 130] },
    { verdict: 'behind', ours: [70, 80, 90] },
    { verdict: 'unclear', ours: [99, 150, 160] },
    { verdict: 'unclear', ours: [100, 150, 160] },
    { verdict: 'unrepeated', ours: [500] },
  ])('$ours against 100 ops/s is $verdict', ({ verdict, ours }) => {
    const rounds = ours.map((ops) => [ops, 100]);
    const [result] = measurementsOf(samplePage(sampleRun({ loads: [sampleLoad('get 1:1', rounds)] })));
    expect(result?.metrics.map(({ better, others }) => [better, others[0]?.comparison?.verdict])).toEqual([
      ['higher', verdict],
      ['lower', verdict],
    ]);
  });
});
