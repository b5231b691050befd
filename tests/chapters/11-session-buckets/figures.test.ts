/** Checks the figures in this chapter's text against the expiry queue and the simulated runs that it describes. */
import { describe, expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { ExpiryQueue } from '#11-session-buckets/expiry-queue.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { ScenarioRun } from '#simulator/player/scenario-run.js';
import { sessionExpiresTakesEphemerals } from '#simulator/scenarios/11-session-buckets/session-expires-takes-ephemerals.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { chapterText, formatRoundedMs, formatThousands } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('11-session-buckets');
const SEED = 11;
const TICK_MS = 2000;
const TIMEOUT_MS = 6000;
const FAULT_AT_MS = 10_000;

const parseThousands = (text = ''): number => Number(text.replaceAll(',', ''));

describe('the queue', () => {
  const formatNames = (names: Iterable<string>): string => [...names].map((name) => `\`${name}\``).join(' ');

  test('three workers are touched and then expire', () => {
    const queue = new ExpiryQueue<string>(TICK_MS, 500);
    const header = '| Touch | Buckets afterward |';
    const touched = TEXT.table(header).map(([call = '']) => {
      const [, name = '', atMs] = /`(.*)` at ([\d,]+) ms/.exec(call) ?? [];
      queue.update(name, TIMEOUT_MS, parseThousands(atMs));
      const buckets = queue.entries().map(([dueMs, names]) => `${formatThousands(dueMs)}: ${formatNames(names)}`);
      return [call, buckets.join(' · ')];
    });
    TEXT.hasTable(header, touched);

    const buckets = new Map(queue.entries());
    const chart = [`p(["next: ${formatThousands(500 + queue.waitMs(500))}"])`];
    for (let dueMs = TICK_MS; dueMs <= Math.max(...buckets.keys()); dueMs += TICK_MS) {
      chart.push(
        `b${dueMs / 1000}["${formatThousands(dueMs)}<br/>${[...(buckets.get(dueMs) ?? ['empty'])].join(' ')}"]`,
      );
    }
    TEXT.says`flowchart LR ${chart.join(' --> ')} \`\`\``;

    const polls = [2000, 4000, 6000, 7999, 8000, 10_000, 12_000];
    const expired = polls.flatMap((nowMs) =>
      queue.poll(nowMs).map((name) => `${formatNames([name])} at ${formatThousands(nowMs)}`),
    );
    TEXT.says`nothing at 2,000, 4,000, 6,000 and 7,999 ms, then ${expired.join(', ')}.`;
    const silenceMs = Math.max(...buckets.keys()) - 4000;
    TEXT.says`last touched at 4,000 ms, it survives ${formatThousands(silenceMs)} ms of silence,
      ${formatThousands(silenceMs - TIMEOUT_MS)} ms more`;
  });

  test('the minimum and maximum idle time before expiry', () => {
    const header = '| Tick (ms) | Timeout (ms) | Earliest expiry (ms) | Latest expiry (ms) |';
    const computed = TEXT.table(header).map(([tick, timeout]) => {
      const queue = new ExpiryQueue<string>(parseThousands(tick), 0);
      const silences = Array.from({ length: parseThousands(tick) }, (_, nowMs) => {
        queue.update('w1', parseThousands(timeout), nowMs);
        return (queue.entries()[0]?.[0] ?? 0) - nowMs;
      });
      return [tick, timeout, formatThousands(Math.min(...silences)), formatThousands(Math.max(...silences))];
    });
    TEXT.hasTable(header, computed);
    const [, , shortest, longest] = computed[1] ?? [];
    expect(TEXT.answerTo('The tick is 2,000 ms and the session timeout is 6,000 ms.')).toBe(
      `After ${shortest} to ${longest} ms`,
    );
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

  test('polling after a clock jump', () => {
    const queue = new ExpiryQueue<string>(TICK_MS, 0);
    for (const [name, dueMs] of Object.entries({ w1: 8000, w2: 10_000, w3: 24_000 })) queue.update(name, dueMs - 1, 0);
    const nowMs = 13_000;
    const polls: string[] = [];
    while (queue.waitMs(nowMs) === 0) polls.push(formatNames(queue.poll(nowMs)));
    const bucketAt = (index: number): string => formatThousands((index + 1) * TICK_MS);
    const expired = polls.flatMap((names, index) => (names ? [`${names} from bucket ${bucketAt(index)}`] : []));
    const polled = `${polls.length} buckets from ${bucketAt(0)} to ${bucketAt(polls.length - 1)}`;
    TEXT.says`wakes up at ${formatThousands(nowMs)} ms, it polls the ${polled}, and gets ${expired.join(' and ')}.`;
    const waitMs = queue.waitMs(nowMs);
    TEXT.says`waits ${formatThousands(waitMs)} ms for the bucket at ${formatThousands(nowMs + waitMs)}.`;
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
    TEXT.says`Note over w1,server: ${formatRoundedMs(timeOf(/^network partition/, zoo))} ms: network partition
      Note over w1: ${formatRoundedMs(disconnected)} ms: Disconnected
      Note over server: ${formatRoundedMs(due)} ms: bucket is due
      Note over server: logs and applies closeSession
      server->>w2: ${formatRoundedMs(timeOf(/^event NodeDeleted/, zoo))} ms: NodeDeleted
      Note over w1: ${formatRoundedMs(expired)} ms: Expired`;
    TEXT.says`reports \`Disconnected\` at ${formatRoundedMs(disconnected)} ms,`;
    TEXT.says`does not expire the session until ${formatRoundedMs(due)} ms.`;
    TEXT.says`has a safety margin of ${Math.round((due - disconnected) / 1000)} s to stop`;
    TEXT.says`the event comes ${expired - due} ms after the server has expired the session`;
  });

  test.each([10_000, 10_250, 11_000, 12_000])('how long the znode outlives a crash at %i ms', async (crashMs) => {
    const { zoo } = await payoutAt(crashMs);
    zoo.simulation.machine('w1').crash();
    const outlivedMs = (await untilDeleted(zoo)) - crashMs;
    expect(outlivedMs).toBeGreaterThan((2 * TIMEOUT_MS) / 3);
    expect(outlivedMs).toBeLessThan(TIMEOUT_MS + TICK_MS);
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
