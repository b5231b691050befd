import { isDeepStrictEqual } from 'node:util';
import { describe, expect, test } from 'vitest';
import type { Scenario } from '#simulator/player/scenario.js';
import { type RunEntry, ScenarioRun } from '#simulator/player/scenario-run.js';
import type { Action } from '#simulator/player/server-actions.js';
import { scenarios } from '#simulator/player/server-scenarios.js';
import type { ScheduledAction } from '#simulator/player/stepped-run.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';

function scenario(name: string): Scenario {
  const found = scenarios[name];
  if (found === undefined) throw new Error(`there is no scenario ${name}`);
  return found;
}

async function outcomes(
  name: string,
  choices: Readonly<Record<string, string>> = {},
  seeds = 30,
): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  for (let seed = 0; seed < seeds; seed++) {
    const outcome = (await ScenarioRun.of(scenario(name), { seed, choices })).outcome ?? '';
    counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  }
  return counts;
}

const textOf = (entries: readonly RunEntry[]): string => entries.map(({ text }) => text).join('\n');

describe.each(Object.keys(scenarios))('%s', (name) => {
  test('terminates and is deterministic', async () => {
    const first = await ScenarioRun.of(scenario(name), { seed: 7 });
    expect(first.outcome).not.toBeNull();
    const second = await ScenarioRun.of(scenario(name), { seed: 7 });
    expect(second.text()).toBe(first.text());
    // For large node data, Node's comparison is much faster than `toEqual`.
    expect(isDeepStrictEqual(second.frames, first.frames)).toBe(true);
    expect((await ScenarioRun.of(scenario(name), { seed: 8 })).text()).not.toBe(first.text());
  });

  test('has its frames in time order', async () => {
    const { frames, entries } = await ScenarioRun.of(scenario(name), { seed: 7 });
    expect(frames.at(-1)?.entryCount).toBe(entries.length);
    frames.reduce((before, frame) => {
      expect(frame.atMs).toBeGreaterThanOrEqual(before.atMs);
      expect(frame.entryCount).toBeGreaterThanOrEqual(before.entryCount);
      return frame;
    });
  });
});

describe('scenario outcomes', () => {
  test('one worker becomes the leader, and which one depends on the seed', async () => {
    expect([...(await outcomes('three-workers')).keys()].sort()).toEqual([
      'w1 is the leader',
      'w2 is the leader',
      'w3 is the leader',
    ]);
  });

  test('an acknowledged write is lost only without fsync', async () => {
    expect((await outcomes('crash-loses-unsynced-write', { forceSync: 'no' })).size).toBe(2);
    expect([...(await outcomes('crash-loses-unsynced-write', { forceSync: 'yes' })).keys()]).toEqual([
      '/payout/config exists',
    ]);
  });

  test('a fuzzy snapshot restores the exact state with the log, and one that never existed without it', async () => {
    const seeds = isExhaustive ? 30 : 3;
    const withLog = await outcomes('fuzzy-snapshot', {}, seeds);
    expect([...withLog.keys()]).toEqual(['w1 has 40 orders, w2 has 60']);
    const without = await outcomes('fuzzy-snapshot', { 'transaction log': 'deleted' }, seeds);
    expect([...without.keys()]).toEqual(['w1 has 100 orders, w2 has 60']);
  });

  test('an unacknowledged write may or may not survive', async () => {
    expect([...(await outcomes('power-loss-during-write')).keys()].sort()).toEqual([
      'w1: ConnectionLoss; w3 reads batch=100',
      'w1: ConnectionLoss; w3 reads batch=200',
    ]);
  });

  test('an update is lost only with an unconditional write', async () => {
    expect([...(await outcomes('two-updates', { version: 'as read' })).keys()]).toEqual(['/payout/done is 30']);
    const any = await outcomes('two-updates', { version: 'any' });
    expect(any.get('/payout/done is 10')).toBeGreaterThan(10);
    expect(any.get('/payout/done is 20')).toBeGreaterThan(10);
  });

  test('a client that watches and rereads may miss changes, but never the last one', async () => {
    const oneShot = [...(await outcomes('watch-and-read-again')).keys()];
    expect(oneShot.every((outcome) => /^[2-4] events; w2 read 0, .*\b500$/.test(outcome))).toBe(true);
    const persistent = [...(await outcomes('watch-and-read-again', { watch: 'persistent' })).keys()];
    expect(persistent.every((outcome) => /^5 events; w2 read 0, .*\b500$/.test(outcome))).toBe(true);
  });

  test('a session survives a partition only if it is shorter than the session timeout', async () => {
    const outcomesOf = async (cut: string): Promise<string[]> => [
      ...(await outcomes('session-outlives-connection', { 'partition for': cut })).keys(),
    ];
    for (const cut of ['2 s', '5 s']) {
      expect(await outcomesOf(cut)).toEqual(['w1: SyncConnected; /payout/leader is there']);
    }
    expect(await outcomesOf('9 s')).toEqual(['w1: Expired; /payout/leader is gone']);
  });

  test('a session expires with its bucket, and the log lists its ephemeral node', async () => {
    const run = await ScenarioRun.of(scenario('session-expires-takes-ephemerals'), { seed: 11 });
    const event = run.entries.find(({ text }) => text === 'event NodeDeleted /payout/leader');
    expect(event?.atMs).toBeGreaterThan(16_000);
    expect(event?.atMs).toBeLessThan(16_010);
    const log = run.frames.at(-1)?.files.flatMap(({ lines }) => lines);
    expect(log?.some((line) => /closeSession .*\/payout\/leader/.test(line))).toBe(true);
    expect(textOf(run.entries)).toContain('state: Expired');
  });

  test('chunks differ from packets but carry the same data', async () => {
    const run = await ScenarioRun.of(scenario('fragmented-frames'), { seed: 7 });
    const completed = run.chunks.flatMap(({ packets }) => packets);
    const sent = run.entries.filter(({ kind }) => kind === 'packet').map(({ text }) => text);
    expect([...completed].sort()).toEqual([...sent].sort());
    expect(run.chunks.some(({ bufferedBytes }) => bufferedBytes > 0)).toBe(true);
    expect(run.chunks.length).not.toBe(completed.length);
  });
});

describe('reader actions', () => {
  const freePlay = scenario('free-play');

  /** Applies each action at the end of the run so far. */
  async function runActions(...actions: Action[]): Promise<ScenarioRun> {
    let run = await ScenarioRun.of(freePlay, { seed: 1 });
    const scheduled: ScheduledAction<Action>[] = [];
    for (const action of actions) {
      scheduled.push({ afterFrame: run.frames.length - 1, action });
      run = await ScenarioRun.of(freePlay, { seed: 1, actions: scheduled });
    }
    return run;
  }

  const nodesOf = (run: ScenarioRun) => run.frames.at(-1)?.server?.znodes.map(({ path }) => path) ?? [];

  test('do not change the earlier steps', async () => {
    const before = await ScenarioRun.of(freePlay, { seed: 1 });
    const after = await runActions({ kind: 'operation', client: 'w2', line: 'create /payout/config batch=100' });
    expect(after.text().startsWith(before.text())).toBe(true);
    expect(after.frames.slice(0, before.frames.length)).toEqual(before.frames);
    expect(nodesOf(after)).toContain('/payout/config');
    expect(textOf(after.entries)).toContain('Created /payout/config');
  });

  test('an acknowledged write survives a crash and restart', async () => {
    const run = await runActions(
      { kind: 'operation', client: 'w1', line: 'create /payout/config "two words"' },
      { kind: 'crash' },
      { kind: 'restart' },
    );
    expect(run.frames.some(({ server, entryCount }) => server === null && entryCount > 14)).toBe(true);
    expect(nodesOf(run)).toContain('/payout/config');
  });

  test("a killed client's ephemeral node lasts until its session times out", async () => {
    const crashed = await runActions(
      { kind: 'operation', client: 'w3', line: 'create -e /payout/leader w3' },
      { kind: 'operation', client: 'w1', line: 'stat -w /payout/leader' },
      { kind: 'partition', client: 'w3' },
      { kind: 'crash-client', client: 'w3' },
    );
    expect(nodesOf(crashed)).toContain('/payout/leader');
    const later = await runActions(
      { kind: 'operation', client: 'w3', line: 'create -e /payout/leader w3' },
      { kind: 'operation', client: 'w1', line: 'stat -w /payout/leader' },
      { kind: 'partition', client: 'w3' },
      { kind: 'crash-client', client: 'w3' },
      { kind: 'wait', durationMs: 15_000 },
      { kind: 'start-client', client: 'w3' },
    );
    expect(nodesOf(later)).not.toContain('/payout/leader');
    expect(textOf(later.entries)).toContain('watch event: NodeDeleted /payout/leader');
  });

  test('when a connection breaks, a request in flight may or may not arrive, and the client gets ConnectionLoss', async () => {
    const start = await ScenarioRun.of(freePlay, { seed: 1 });
    const set: ScheduledAction<Action> = {
      afterFrame: start.frames.length - 1,
      action: { kind: 'operation', client: 'w1', line: 'set /payout x' },
    };
    const sent = await ScenarioRun.of(freePlay, { seed: 1, actions: [set] });
    const index = sent.entries.findIndex(({ text }) => text.startsWith('setData'));
    const sentAt = sent.frames.findIndex(({ entryCount }) => entryCount > index);
    const results = new Set<string>();
    for (let redraws = 0; redraws < 8; redraws++) {
      const cut: ScheduledAction<Action> = { afterFrame: sentAt, action: { kind: 'break', client: 'w1', redraws } };
      const run = await ScenarioRun.of(freePlay, { seed: 1, actions: [set, cut] });
      const message = run.entries[index];
      const arrived = message?.kind === 'packet' && message.arrivedMs !== null;
      const version = run.frames.at(-1)?.server?.znodes.find(({ path }) => path === '/payout')?.version;
      results.add(`${arrived ? 'arrived' : 'lost'}, version ${version}`);
      expect(textOf(run.entries)).toContain('ConnectionLoss');
    }
    expect([...results].sort()).toEqual(['arrived, version 1', 'lost, version 0']);
  });

  test.each([
    ['get -s /payout', 'dataVersion = 0'],
    ['set -v 5 /payout x', 'version No is not valid : /payout'],
    ['create -es /payout/n-', 'Created /payout/n-0000000000'],
    ['ls -R /', '/zookeeper/quota'],
    ['crate /x', 'Command not found: crate.'],
    ['get -q /payout', 'Unknown option -q.'],
    ['export / file', 'export is not available in the page'],
    ['connect server', 'connect is not available in the page'],
    ['watch /', 'watch is not available in the page'],
  ])('the shell answers %s', async (line, expected) => {
    const run = await runActions({ kind: 'operation', client: 'w1', line });
    expect(run.entries.filter(({ kind }) => kind === 'program').map(({ text }) => text)).toEqual([
      expect.stringContaining(expected),
    ]);
    // None of the command's requests counts as the script's.
    expect(run.calls.map(({ method }) => method)).toEqual(['create']);
  });
});
