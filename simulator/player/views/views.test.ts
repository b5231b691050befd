/** Tests the state that the site draws, and its captions, on the scenarios that teach them. */
import { describe, expect, test } from 'vitest';
import { captionStep } from '#simulator/player/captions/captions.js';
import { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { ScenarioRun } from '#simulator/player/scenario-run.js';
import { scenarios } from '#simulator/player/server-scenarios.js';
import type { LogCell } from '#simulator/player/views/log-view.js';
import { viewQueue } from '#simulator/player/views/queue-view.js';
import { threeServers } from '#simulator/scenarios/08-cluster-startup/three-servers.js';
import { divergentHistory } from '#simulator/scenarios/16-leader-follower-sync/divergent-history.js';
import { herdEffect } from '#simulator/scenarios/21-distributed-lock/herd-effect.js';

const formatCell = (cell: LogCell | null | undefined) =>
  cell ? `${cell.storage}${cell.isCommitted ? ', committed' : ''}` : 'absent';

/** The states that a transaction passes through on one server. */
function historyOf(run: EnsembleRun, zxid: bigint, server: number): string[] {
  return run.frames
    .map(({ logs }) => formatCell(logs.rows.find((row) => row.zxid === zxid)?.cells[server - 1]))
    .filter((state, step, states) => state !== states[step - 1]);
}

const captionsOf = (run: EnsembleRun | ScenarioRun) => run.frames.map((_, step) => captionStep(run, step).text);

describe('the logs', () => {
  test('show a write appended, fsynced and committed on the leader', async () => {
    const action = { kind: 'operation', client: 'w1', line: 'set /payout batch=8' } as const;
    const run = await EnsembleRun.of(threeServers, { seed: 7, actions: [{ afterFrame: 0, action }] });
    expect(historyOf(run, 0x1_0000_0004n, 3)).toEqual(['absent', 'pending', 'durable', 'durable, committed']);
    expect(captionsOf(run)).toContain('zoo3 proposes 0x100000004 setData /payout to zoo1 (PROPOSAL).');
  });

  test('show TRUNC removing the writes that only the former leader had', async () => {
    const run = await EnsembleRun.of(divergentHistory, { seed: 7 });
    expect(historyOf(run, 0x1_0000_0004n, 3).slice(-2)).toEqual(['durable', 'discarded']);
    expect(historyOf(run, 0x1_0000_0004n, 1)).toEqual(['absent']);
    expect(historyOf(run, 0x1_0000_0003n, 3)).toEqual(['durable, committed']);
    expect(captionsOf(run)).toContain('zoo3 discards 0x100000004 and 0x100000005 from its log.');
    expect(run.frames.at(-1)?.logs.servers).toEqual(Array(3).fill({ acceptedEpoch: 2, currentEpoch: 2 }));
  });

  test('show SNAP replacing a log with a snapshot', async () => {
    const run = await EnsembleRun.of(divergentHistory, {
      seed: 7,
      choices: { 'meanwhile, the others': 'write batch=10' },
    });
    expect(historyOf(run, 0x1_0000_0004n, 3).at(-1)).toBe('discarded');
    expect(historyOf(run, 0x2_0000_0001n, 3)).toEqual(['absent', 'snapshot', 'snapshot, committed']);
  });
});

test.each([
  ['their predecessor', 1],
  ['the lock', 3],
])('the queue shows whom a release wakes when waiters watch %s', async (choice, mostWatchers) => {
  const run = await EnsembleRun.of(herdEffect, { seed: 7, choices: { 'waiters watch': choice } });
  const queues = run.frames.map(({ servers }) =>
    viewQueue(
      '/payout/lock',
      servers.flatMap(({ view }) => view ?? []),
    ),
  );
  const watcherCounts = queues.flatMap(({ contenders }) => contenders.map(({ watchers }) => watchers.length));
  expect(Math.max(...watcherCounts)).toBe(mostWatchers);
  expect(queues.find(({ contenders }) => contenders.length > 0)?.contenders[0]?.owner).toBe('w1');
});

test("a silent client's bucket comes due, and its ephemeral znode disappears with it", async () => {
  const scenario = scenarios['session-expires-takes-ephemerals'];
  if (scenario === undefined) throw new Error('the scenario is missing');
  const { frames } = await ScenarioRun.of(scenario, { seed: 11 });
  const bucketOf = ({ server }: (typeof frames)[number]) =>
    server?.expiry?.buckets.find(({ clients }) => clients.includes('w1'));
  const lastOwned = frames.findLastIndex(({ server }) => server?.znodes.some(({ owner }) => owner === 'w1'));
  const lastTracked = frames.slice(0, lastOwned + 1).findLast(bucketOf);
  if (lastTracked === undefined) throw new Error('w1 never had a bucket');
  expect(lastTracked.atMs + (bucketOf(lastTracked)?.dueInMs ?? 0)).toBeCloseTo(16_000);
  expect(frames[lastOwned + 1]?.atMs).toBeGreaterThanOrEqual(16_000);
  expect(lastTracked.server?.watches).toContainEqual({ path: '/payout/leader', client: 'w2', kind: 'data' });
});
