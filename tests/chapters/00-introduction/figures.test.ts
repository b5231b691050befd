/** Checks the figures in this chapter's text against the simulations that it describes. */
import { Buffer } from 'node:buffer';
import { readFile, writeFile } from 'node:fs/promises';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { DiskFile } from '#00-introduction/world.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect as connectTo } from '#10-client-cnxn/api/connect.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { Shell } from '#commands/shell/shell.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import type { Scenario } from '#simulator/player/scenario.js';
import { crashLosesUnsyncedWrite } from '#simulator/scenarios/00-introduction/crash-loses-unsynced-write.js';
import { threeWorkers } from '#simulator/scenarios/00-introduction/three-workers.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';
import { chapterText, formatThousands, siteText } from '#tests/harness/chapter-text.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

const TEXT = chapterText('00-introduction');
const SIMULATOR_PAGE = siteText('the-simulator.md');

const seeds = (count: number): number[] => [...Array(count).keys()];

const EPHEMERAL = { mode: CreateMode.ephemeral };

async function startedServer(): Promise<SimulatedServer> {
  const zoo = new SimulatedServer({ seed: 7 });
  await zoo.settle(zoo.start());
  return zoo;
}

/** Counts each distinct outcome, most frequent first. */
function countOutcomes(outcomes: readonly string[]): [outcome: string, count: number][] {
  const counts = new Map<string, number>();
  for (const outcome of outcomes) counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  return [...counts].sort(([, one], [, other]) => other - one);
}

test('electing a leader from two shells', async () => {
  const server = await startServer({ port: 0 });
  onTestFinished(() => server.close());
  const printed: string[] = [];
  const print = (text: string): void => void printed.push(...text.split('\n'));

  /** Types the commands of the transcript after `phrase` into a new shell, and checks what it prints. */
  async function replay(phrase: string): Promise<Shell> {
    const shell = new Shell({
      json: false,
      printWatches: true,
      version: 'of the test',
      connect: (host, watcher) => connectTo(host, { watcher }),
      print,
      printStderr: print,
      files: { read: (path) => readFile(path, 'utf8'), write: writeFile },
    });
    await shell.connect(`${server.host}:${server.port}`);
    onTestFinished(() => shell.close());
    await vi.waitFor(() => expect(printed.at(-1)).toContain('type:None'), HANG_TIMEOUT_MS);
    printed.length = 0;
    for (const line of TEXT.fenceAfter(phrase).filter((each) => each.startsWith('> '))) {
      print(line);
      await shell.executeLine(line.slice(2));
    }
    TEXT.hasFence(phrase, printed);
    return shell;
  }

  const w1 = await replay('Create three of them');
  const w2 = await replay('try the same as `w2`');
  await w1.close();
  await vi.waitFor(() => expect(printed.at(-1)).toContain('type:NodeDeleted'), HANG_TIMEOUT_MS);
  TEXT.hasFence('the second shell prints', printed.slice(-1));
  await w2.executeLine('create -e /payout/leader w2');
  expect(printed.at(-1)).toBe('Created /payout/leader');
});

describe('recording the leader in a file', () => {
  /** The file's contents after a power loss, for each seed; null if the file does not exist. */
  function contentsAfterPowerLoss(before: string, write: (file: DiskFile, machine: SimulatedMachine) => void) {
    return seeds(1000).map((seed) => {
      const machine = new Simulation({ seed }).machine('w1');
      const file = machine.world.disk.open('/leader', 'create');
      if (before !== '') {
        file.writeNow(Buffer.from(before), 0);
        file.syncNow();
        machine.world.disk.syncDirectory('/');
      }
      file.writeNow(Buffer.from('w1\n'), before.length);
      write(file, machine);
      machine.crash();
      return machine.disk.currentBytes('/leader')?.toString() ?? null;
    });
  }

  test('without fsync', () => {
    const contents = contentsAfterPowerLoss('w3\n', () => {}).map((content) => `${content}`);
    const rows = countOutcomes(contents.map((content) => content.replaceAll('\n', '\\n').replaceAll('\0', '\\0')));
    TEXT.hasTable(
      '| File contents | Runs |',
      rows.map(([content, runs]) => [`\`${content}\``, `${runs}`]),
    );
    TEXT.says`seeds 0 to 999, produced ${rows.length} different files`;
  });

  test('with an fsync of the file, with and without one of its directory', () => {
    expect(countOutcomes(contentsAfterPowerLoss('w3\n', (file) => file.syncNow()).map(String))).toEqual([
      ['w3\nw1\n', 1000],
    ]);
    const missing = contentsAfterPowerLoss('', (file) => file.syncNow()).filter((content) => content === null);
    TEXT.says`the whole file is missing in ${missing.length} of the 1,000 runs`;
  });

  test('with a failed fsync followed by a successful one', () => {
    const contents = contentsAfterPowerLoss('w3\n', (file, { disk }) => {
      disk.faults.failSyncs = 1;
      expect(() => file.syncNow()).toThrow('i/o error');
      file.syncNow();
      expect(disk.currentBytes('/leader')?.toString()).toBe('w3\nw1\n');
    });
    const intact = contents.filter((content) => content === 'w3\nw1\n');
    TEXT.says`after a power failure the line was intact in only ${intact.length} runs.`;
  });
});

describe('scenario outcomes over 100 seeds', () => {
  /** Runs the scenario with the same settings as the page's simulation panel. */
  async function outcomes(scenario: Scenario, value = ''): Promise<string[]> {
    const choice = (): string => value;
    const options = { network: { ...IDEAL_NETWORK, ...scenario.network }, config: scenario.config?.(choice) ?? {} };
    const results: string[] = [];
    for (const seed of seeds(100)) {
      const zoo = new SimulatedServer({ seed, ...options });
      const connect = (name: string) => zoo.connect(name, { sessionTimeoutMs: 10_000 });
      const wait = (durationMs: number) => new Promise<void>((resolve) => zoo.simulation.schedule(durationMs, resolve));
      const result = scenario.run({ zoo, choice, connect, wait, timeFsyncs() {}, narrate: () => {} });
      results.push(await zoo.settle(result));
    }
    return results;
  }

  test('exactly one worker becomes the leader', async () => {
    const winners = new Set(await outcomes(threeWorkers));
    expect(winners).toEqual(new Set(['w1', 'w2', 'w3'].map((name) => `${name} is the leader`)));
  });

  test('a crash loses an acknowledged write only without the fsync', async () => {
    expect(await outcomes(crashLosesUnsyncedWrite, 'no')).toContainEqual(expect.stringMatching(/lost$/));
    expect(countOutcomes(await outcomes(crashLosesUnsyncedWrite, 'yes'))).toEqual([['/payout/config exists', 100]]);
  });
});

describe('leader failure', () => {
  type RecordEvent = (description: string) => void;

  /**
   * Injects a fault after `w1` has been the leader for five seconds.
   * @returns the events that follow, in order
   */
  async function afterFault(fault: (zoo: SimulatedServer, record: RecordEvent) => void): Promise<string[]> {
    const zoo = await startedServer();
    const { simulation } = zoo;
    const observed: string[] = [];
    const record: RecordEvent = (description) => observed.push(description);
    const connect = (name: string) =>
      zoo.connect(name, { sessionTimeoutMs: 10_000, watcher: ({ state }) => record(`${name}: ${state}`) });
    const [w1, w2] = await zoo.settle(Promise.all([connect('w1'), connect('w2')]));
    await zoo.settle(w1.create('/payout'));
    await zoo.settle(w1.create('/payout/leader', 'w1', EPHEMERAL));
    const takeOver = (): void => void w2.create('/payout/leader', 'w2', EPHEMERAL).then(() => record('w2 leads'));
    await zoo.settle(w2.exists('/payout/leader', { watch: takeOver }));
    await simulation.runFor(5000);
    observed.length = 0;
    simulation.onEvent((event) => {
      if (event.kind === 'log' && event.machine === 'server') record('session expired');
    });
    fault(zoo, record);
    await simulation.runFor(30_500);
    return observed;
  }

  test('network partition', async () => {
    const observed = await afterFault(({ simulation }) => simulation.network.isolate('w1'));
    expect(observed).toEqual(['w1: Disconnected', 'session expired', 'w2 leads', 'w1: Expired']);
    expect(TEXT.answerTo('while w2 is waiting to take over')).toBe('w1 notices, and w2 takes over a few seconds later');
  });

  test('process pause', async () => {
    const observed = await afterFault(({ simulation }, record) => {
      const w1 = simulation.machine('w1');
      w1.world.clock.schedule(1000, () => record('w1 works'));
      w1.freeze(30_000);
    });
    expect(observed.slice(1)).toEqual(['w2 leads', 'w1 works', 'w1: Disconnected', 'w1: Expired']);
  });
});

test('the server replies to a write only after the fsync', async () => {
  const zoo = await startedServer();
  const w1 = await zoo.settle(zoo.connect('w1'));
  await zoo.settle(w1.create('/payout'));
  const events: SimulationEvent[] = [];
  zoo.simulation.onEvent((event) => events.push(event));
  await zoo.settle(w1.create('/payout/leader', 'w1', EPHEMERAL));
  const steps = events.filter(({ kind }) => ['send', 'write', 'sync'].includes(kind));
  expect(steps.map(({ kind }) => kind)).toEqual(['send', 'write', 'sync', 'send']);
});

describe('the simulator', () => {
  test('prints the stated events for the example on its page', async () => {
    const code = SIMULATOR_PAGE.fenceAfter('Save this as', 'ts').filter((line) => !line.startsWith('import '));
    const kinds: string[] = [];
    const run = (_name: string, body: () => Promise<void>) => body();
    const log = (line: string) => kinds.push(...(line.match(/\w+/g) ?? []).map((kind) => `\`${kind}\``));
    await new Function('test', 'SimulatedServer', 'console', `return ${code.join('\n').trim()}`)(run, SimulatedServer, {
      log,
    });
    SIMULATOR_PAGE.says`events: ${kinds.join(', ')}.`;
  });

  test('rejects code that reads the real clock', async () => {
    const simulation = new Simulation({ seed: 7 });
    simulation.schedule(1, () => Date.now());
    const error: unknown = await simulation.runUntilIdle().catch((reason: unknown) => reason);
    SIMULATOR_PAGE.hasFence('the simulator makes those functions throw', [String(error)]);
  });

  test('processes the stated number of events', async () => {
    const zoo = await startedServer();
    await zoo.settle(Promise.all(['w1', 'w2', 'w3'].map((name) => zoo.connect(name))));
    const before = zoo.simulation.eventCount;
    await zoo.simulation.runFor(3_600_000);
    const eventsPerDay = 24 * (zoo.simulation.eventCount - before);
    SIMULATOR_PAGE.says`one simulated day, about ${formatThousands(Math.round(eventsPerDay / 10_000) * 10_000)} events`;
  });
});

test('a server stops when fsync fails', async () => {
  const zoo = await startedServer();
  const w1 = await zoo.settle(zoo.connect('w1'));
  zoo.machine.disk.faults.failSyncs = 1;
  const error: unknown = await zoo.settle(w1.create('/payout')).catch((reason: unknown) => reason);
  TEXT.says`the waiting client received \`${/: (\w+) for/.exec(`${error}`)?.[1]}\``;
  expect(zoo.server).toBeNull();
});
