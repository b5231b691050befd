/** Checks the figures in this chapter's text against the expiry queue and the simulated runs that it describes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { ExpiryQueue } from '#11-session-buckets/expiry-queue.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { ScenarioRun } from '#simulator/player/scenario-run.js';
import { sessionExpiresTakesEphemerals } from '#simulator/scenarios/11-session-buckets/session-expires-takes-ephemerals.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { chapterText, formatRoundedMs, formatThousands } from '#tests/harness/chapter-text.node.js';
import { chaptersDirectory } from '#tests/harness/facts.node.js';

const TEXT = chapterText('11-session-buckets');
const SEED = 11;
const TICK_MS = 2000;
const TIMEOUT_MS = 6000;
const FAULT_AT_MS = 10_000;

const drawing = (name: string): string =>
  readFileSync(join(chaptersDirectory, '11-session-buckets/figures', `${name}.svg`), 'utf8');

describe('the queue', () => {
  const formatNames = (names: Iterable<string>): string => [...names].map((name) => `\`${name}\``).join(' ');

  const FIRST_PINGS_MS = { w1: 500, w2: 1900, w3: 2100 };

  /** Returns the queue and each worker's due time in seconds. `w1` pings once, and the others every 2 s. */
  function bucketsAt(nowMs: number): { queue: ExpiryQueue<string>; dueAt: Record<string, number> } {
    const queue = new ExpiryQueue<string>(TICK_MS, 0);
    for (const [name, firstMs] of Object.entries(FIRST_PINGS_MS)) {
      const lastMs = name === 'w1' ? firstMs : nowMs;
      for (let atMs = firstMs; atMs <= lastMs; atMs += TIMEOUT_MS / 3) queue.update(name, TIMEOUT_MS, atMs);
    }
    const pairs = queue.entries().flatMap(([dueMs, names]) => [...names].map((name) => [name, dueMs / 1000]));
    return { queue, dueAt: Object.fromEntries(pairs) };
  }

  test('the drawing of three deadlines that are rounded up', () => {
    const { dueAt } = bucketsAt(FIRST_PINGS_MS.w3);
    expect(dueAt).toEqual({ w1: 8, w2: 8, w3: 10 });
    for (const [name, touchMs] of Object.entries(FIRST_PINGS_MS)) {
      const deadline = (touchMs + TIMEOUT_MS) / 1000;
      for (const label of [touchMs / 1000, deadline, `+${((dueAt[name] ?? 0) - deadline).toFixed(1)}`]) {
        expect(drawing('session-buckets')).toContain(`>${label}</text>`);
      }
    }
  });

  test('the drawing of sessions that move ahead of the clock', () => {
    const svg = drawing('moving-sessions');
    const [early, later, last] = [bucketsAt(3000).dueAt, bucketsAt(5000).dueAt, bucketsAt(8000)];
    expect(svg).toContain(`w1 and w2 are in the bucket at ${early.w2} seconds, and w3 is in the one at ${early.w3}.`);
    expect(svg).toContain(`At 5 seconds, pings have moved w2 to ${later.w2} and w3 to ${later.w3},`);
    expect(svg).toContain(`At 8 seconds, w2 and w3 are both in the bucket at ${last.dueAt.w2}.`);
    expect(last.dueAt.w3).toBe(last.dueAt.w2);
    const expired: string[] = [];
    last.queue.expireDue(7999, (name) => expired.push(name));
    expect(expired).toEqual([]);
    expect(last.queue.poll(8000)).toEqual(['w1']);
  });

  test('the minimum and maximum idle time before expiry', () => {
    const queue = new ExpiryQueue<string>(TICK_MS, 0);
    const silences = Array.from({ length: TICK_MS }, (_, nowMs) => queue.bucketAfter(nowMs + TIMEOUT_MS) - nowMs);
    expect([Math.min(...silences), Math.max(...silences)]).toEqual([TIMEOUT_MS + 1, TIMEOUT_MS + TICK_MS]);
    TEXT.says`a session expires after ${TIMEOUT_MS / 1000} to ${Math.max(...silences) / 1000} seconds of silence.`;
    TEXT.says`A deadline of exactly 8 seconds goes into the bucket at ${queue.bucketAfter(8000) / 1000},`;
  });

  test('how many touches move a session to another bucket', () => {
    const queue = new ExpiryQueue<string>(TICK_MS, 0);
    const touches = 60_000;
    const visited = new Set<number | undefined>();
    for (let nowMs = 0; nowMs < touches; nowMs++) {
      queue.update('w1', TIMEOUT_MS, nowMs);
      visited.add(queue.entries()[0]?.[0]);
    }
    TEXT.says`touches its session ${formatThousands(touches)} times and moves it ${visited.size - 1} times`;
  });

  test('a touch that leaves w2 in its bucket, and one that moves it', () => {
    const { queue } = bucketsAt(FIRST_PINGS_MS.w3);
    const bucketAfterTouch = (nowMs: number): [number, string] => {
      queue.update('w2', TIMEOUT_MS, nowMs);
      const [dueMs = 0, names = []] = queue.entries().find(([, each]) => each.has('w2')) ?? [];
      return [dueMs / 1000, formatNames([...names].filter((name) => name !== 'w2'))];
    };
    TEXT.says`at 1.95 seconds, its new deadline still rounds to ${bucketAfterTouch(1950)[0]},`;
    const [due, others] = bucketAfterTouch(3900);
    TEXT.says`at 3.9 seconds does move it, to the bucket at ${due}, where it joins ${others}.`;
  });

  test('polling after a clock jump', () => {
    const nowMs = 11_000;
    const { queue } = bucketsAt(nowMs);
    queue.expireDue(4000, () => expect.unreachable());
    const polls: string[] = [];
    while (queue.waitMs(nowMs) === 0) polls.push(formatNames(queue.poll(nowMs)));
    expect(polls).toEqual(['', '`w1`', '']);
    const [first, second, third] = polls.map((_, index) => (4000 + (index + 1) * TICK_MS) / 1000);
    TEXT.says`At ${nowMs / 1000} seconds, \`expireDue\` polls the buckets at ${first}, ${second} and ${third}, and
      reports ${polls[1]} from the second.`;
    expect(nowMs + queue.waitMs(nowMs)).toBe(12_000);
  });
});

describe('simulated runs', () => {
  async function startedServer(): Promise<SimulatedServer> {
    const zoo = new SimulatedServer({ seed: SEED, network: IDEAL_NETWORK, config: { tickTimeMs: TICK_MS } });
    await zoo.settle(zoo.start());
    return zoo;
  }

  /** Sets up three workers with `w1` as leader, as in the chapter's simulation, and runs until the given time. */
  async function payoutAt(atMs: number): Promise<{ zoo: SimulatedServer; workers: ZooKeeper[] }> {
    const zoo = await startedServer();
    const connecting = ['w1', 'w2', 'w3'].map((name) => zoo.connect(name, { sessionTimeoutMs: TIMEOUT_MS }));
    const workers = await zoo.settle(Promise.all(connecting));
    const [w1] = workers as [ZooKeeper];
    await zoo.settle(w1.create('/payout'));
    await zoo.settle(w1.create('/payout/leader', 'w1', { mode: CreateMode.ephemeral }));
    await zoo.simulation.runFor(atMs - zoo.simulation.nowMs);
    return { zoo, workers };
  }

  /** Returns the time of the first matching transcript entry. */
  function timeOf(pattern: RegExp, { transcript }: SimulatedServer): number {
    return transcript.entries.find(({ text }) => pattern.test(text))?.atMs ?? Number.NaN;
  }

  /** Runs until `/payout/leader` is deleted, and returns the time. */
  async function untilDeleted(zoo: SimulatedServer): Promise<number> {
    const leaderExists = (): boolean => zoo.server?.tree.get('/payout/leader') !== undefined;
    expect(leaderExists()).toBe(true);
    await zoo.simulation.runUntil(() => !leaderExists());
    return zoo.simulation.nowMs;
  }

  test('the leader is partitioned from the server', async () => {
    const { zoo } = await ScenarioRun.of(sessionExpiresTakesEphemerals, { seed: SEED });
    const disconnected = Math.round(timeOf(/no data from the server/, zoo));
    const due = Math.round(timeOf(/expired: timeout of/, zoo));
    const expired = Math.round(timeOf(/expired: could not reach any server/, zoo));
    const seconds = (timeMs: number): number => Math.round(timeMs / 1000);
    const svg = drawing('two-timers');
    expect(svg).toContain(`w1 reports Disconnected at ${seconds(disconnected)} seconds.`);
    expect(svg).toContain(`is rounded up to ${seconds(due)}, when the session expires`);
    expect(svg).toContain(`>${seconds(due - disconnected)} s of margin</text>`);
    expect(seconds(timeOf(/^event NodeDeleted/, zoo))).toBe(seconds(due));
    TEXT.says`reports it only ${expired - due} ms after the server has expired the session`;
  });

  test.each([10_000, 10_250, 11_000, 12_000])('how long the znode outlives a crash at %i ms', async (crashMs) => {
    const { zoo } = await payoutAt(crashMs);
    zoo.simulation.machine('w1').crash();
    const outlivedMs = (await untilDeleted(zoo)) - crashMs;
    expect(outlivedMs).toBeGreaterThan((2 * TIMEOUT_MS) / 3);
    expect(outlivedMs).toBeLessThan(TIMEOUT_MS + TICK_MS);
    TEXT.says`keeps its znodes for ${(2 * TIMEOUT_MS) / 3000} to ${(TIMEOUT_MS + TICK_MS) / 1000} seconds,`;
  });

  test('sessions during a server pause', async () => {
    const runPause = async (forMs: number, state: string): Promise<SimulatedServer> => {
      const { zoo, workers } = await payoutAt(FAULT_AT_MS);
      zoo.machine.freeze(forMs);
      await zoo.simulation.runFor(2 * forMs);
      expect(workers.map((worker) => worker.state)).toEqual([state, state, state]);
      return zoo;
    };
    await runPause(5000, 'SyncConnected');
    const zoo = await runPause(7000, 'Expired');
    const firstMs = timeOf(/expired: could not reach any server/, zoo);
    const lastReplyMs = firstMs - (4 * TIMEOUT_MS) / 3;
    TEXT.says`which came almost ${Math.round((FAULT_AT_MS - lastReplyMs) / 1000)} seconds before the pause.`;
  });

  test('a restart gives each session its full timeout again', async () => {
    const { zoo } = await payoutAt(FAULT_AT_MS);
    for (const name of ['w1', 'w2', 'w3']) zoo.simulation.machine(name).crash();
    zoo.kill();
    await zoo.simulation.runFor(60_000);
    await zoo.settle(zoo.restart());
    const restartedMs = zoo.simulation.nowMs;
    // The question is when the session expires, so logging that takes no time.
    Object.assign(zoo.machine.disk.faults, { writeMs: [0, 0], syncMs: [0, 0] });
    const deletedMs = await untilDeleted(zoo);
    TEXT.says`back at ${formatRoundedMs(restartedMs)} ms with \`/payout/leader\` in its tree, and deletes it at
      ${formatRoundedMs(deletedMs)} ms.`;
    expect(deletedMs - restartedMs).toBeGreaterThan(6000);
    expect(deletedMs - restartedMs).toBeLessThanOrEqual(8000);
    expect(TEXT.answerTo('When is /payout/leader deleted?')).toBe('Between 6 and 8 seconds after the restart');
  });

  test('power is lost before the closeSession transaction is written', async () => {
    const { zoo } = await payoutAt(FAULT_AT_MS);
    zoo.simulation.machine('w1').crash();
    const stopWatching = zoo.simulation.onEvent((event) => {
      if (event.kind === 'log' && event.message.includes('expired')) zoo.crash();
    });
    await zoo.simulation.runUntil(() => !zoo.machine.isRunning);
    stopWatching();
    await zoo.settle(zoo.restart());
    TEXT.says`the server is running again at ${formatRoundedMs(zoo.simulation.nowMs)} ms.`;
    TEXT.says`exists until ${formatRoundedMs(await untilDeleted(zoo))} ms,`;
  });
});
