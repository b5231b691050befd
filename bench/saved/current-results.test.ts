import { describe, expect, test } from 'vitest';
import type { BenchResults } from '../results.js';
import { parseTopologies } from '../servers/topology.js';
import { currentResults } from './current-results.js';
import { sampleLoad, sampleRun } from './sample-runs.js';

/** Zoowalk's median in the first metric of each current result, by ID. */
const medians = (...runs: BenchResults[]): Record<string, number | undefined> =>
  Object.fromEntries(currentResults(runs).map(({ id, metrics }) => [id, metrics[0]?.ours.median]));

describe('selecting results', () => {
  const older = sampleRun(1, { loads: [sampleLoad('get 1:1', [[10, 5]]), sampleLoad('set 1:1', [[20, 5]])] });

  test('the newest result of a load wins, in any file order, and the rest of the older run stays', () => {
    const newer = sampleRun(2, { loads: [sampleLoad('get 1:1', [[7, 5]])] });
    expect(medians(older, newer)).toEqual({ 'get-1-1': 7, 'set-1-1': 20 });
    expect(medians(newer, older)).toEqual({ 'get-1-1': 7, 'set-1-1': 20 });
  });

  test('ensembles, roles and TLS do not replace the standalone result or each other', () => {
    const set = (name: string, ops: number): Partial<BenchResults> => ({ loads: [sampleLoad(name, [[ops, 5]])] });
    expect(
      medians(
        older,
        sampleRun(2, set('set 1:1', 2), { members: 3 }),
        sampleRun(3, set('set 1:1', 3), { members: 3, layouts: parseTopologies('3+1') }),
        sampleRun(4, set('set 5 1:1', 4), { members: 1, layouts: parseTopologies('1,5') }),
        sampleRun(5, set('set 1:1 follower', 5), { members: 3, isPerRole: true }),
        sampleRun(6, set('set 1:1', 6), { isTls: true }),
      ),
    ).toEqual({
      'get-1-1': 10,
      'set-1-1': 20,
      'set-1-1-on-3': 2,
      'set-1-1-on-3+1': 3,
      'set-1-1-on-5': 4,
      'set-1-1-on-3-follower': 5,
      'set-1-1-tls': 6,
    });
  });

  test('a standalone server in a list of sizes replaces an older standalone result', () => {
    const sizes = sampleRun(
      2,
      { loads: [sampleLoad('set 1 1:1', [[8, 5]])] },
      { members: 3, layouts: parseTopologies('3,1') },
    );
    expect(medians(older, sizes)).toEqual({ 'get-1-1': 10, 'set-1-1': 8 });
  });

  test("a newer result without Apache's server is not paired with an older figure of Apache's", () => {
    const alone = sampleRun(2, { servers: ['ours'], loads: [sampleLoad('get 1:1', [[7]])] });
    const [get] = currentResults([older, alone]);
    expect(get?.metrics[0]).toMatchObject({ ours: { median: 7 }, others: [] });
    expect(get?.command).toBe('npm run bench get -- --load 1:1 --rounds 1');
  });

  test.each(['apache', 'echo'] as const)('a run of only the %s server is ignored', (server) => {
    const other = sampleRun(2, { servers: [server], loads: [sampleLoad('get 1:1', [[7]])] });
    expect(medians(older, other)).toEqual({ 'get-1-1': 10, 'set-1-1': 20 });
  });

  test('failover is identified by the size of the ensemble that it ran on', () => {
    const failover = (failoverMs: number): Partial<BenchResults> => ({
      failover: { name: 'failover', rounds: [[{ failoverMs }, { failoverMs: 400 }]] },
    });
    const runs = [
      sampleRun(1, failover(1), { members: 3 }),
      sampleRun(2, failover(2), { members: 1 }),
      sampleRun(3, failover(3), { members: 5 }),
    ];
    expect(medians(...runs)).toEqual({ 'failover-on-3': 2, 'failover-on-5': 3 });
  });
});

describe('verdicts on throughput and p99 latency', () => {
  test.each([
    { verdict: 'ahead', ours: [110, 120, 130] },
    { verdict: 'behind', ours: [70, 80, 90] },
    { verdict: 'unclear', ours: [99, 150, 160] },
    { verdict: 'unclear', ours: [100, 150, 160] },
    { verdict: 'unrepeated', ours: [500] },
  ])('$ours against 100 ops/s is $verdict', ({ verdict, ours }) => {
    const [result] = currentResults([
      sampleRun(1, {
        loads: [
          sampleLoad(
            'get 1:1',
            ours.map((ops) => [ops, 100]),
          ),
        ],
      }),
    ]);
    expect(result?.metrics.map(({ better, others }) => [better, others[0]?.comparison?.verdict])).toEqual([
      ['higher', verdict],
      ['lower', verdict],
    ]);
  });
});

test('the command repeats every setting that differs from its default', () => {
  const settings = {
    members: 3,
    layouts: parseTopologies('3+1'),
    isPerRole: true,
    isTls: true,
    warmUpSeconds: 5,
    measuredSeconds: 9,
  };
  const runs = [
    sampleRun(2, { loads: [sampleLoad('set 1:1 leader')] }, settings),
    sampleRun(1, { loads: [sampleLoad('get 10:16')] }),
  ];
  expect(currentResults(runs).map(({ command }) => command)).toEqual([
    'npm run bench set -- --members 3+1 --load 1:1 --per-role --tls --seconds 9 --warm-up 5 --vs apache',
    'npm run bench get -- --load 10:16 --vs apache',
  ]);
});
