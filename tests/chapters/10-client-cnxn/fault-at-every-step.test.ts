/** Injects a fault at every step of a client's run, from the first packet to the last reply. */
import { expect, test } from 'vitest';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

type Result = 'done' | 'notDone' | 'unknown';

const PATHS = ['/a', '/b', '/c', '/d'];

/** Connects and creates four nodes: the first two pipelined, the others sequentially. */
async function runClient(zoo: SimulatedServer): Promise<Result[]> {
  const client = await zoo.connect('alice', { retryDelayMs: 100 });
  const create = (path: string): Promise<Result> =>
    client.create(path).then(
      () => 'done' as const,
      (error: unknown) => {
        if (error instanceof OperationError) return error.outcome;
        throw error;
      },
    );
  const [a, b, c, d] = PATHS as [string, string, string, string];
  const first = await Promise.all([create(a), create(b)]);
  return [...first, await create(c), await create(d)];
}

const faults = {
  connection: async ({ simulation }: SimulatedServer) => simulation.network.breakConnections('alice', 'server'),
  /** The server stays down long enough for connection attempts to fail. */
  server: async (zoo: SimulatedServer) => {
    zoo.kill();
    await zoo.simulation.runFor(500);
    await zoo.settle(zoo.restart());
  },
} as const;

/** @returns null if the run finished before `step` */
async function injectFaultAt(
  step: number,
  fault: keyof typeof faults,
): Promise<{ results: Result[]; nodeExists: boolean[] } | null> {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const { simulation } = zoo;
  const start = simulation.eventCount;
  let isFinished = false;
  const clientRun = runClient(zoo).finally(() => {
    isFinished = true;
  });
  await simulation.runUntil(() => isFinished || simulation.eventCount === start + step);
  if (isFinished) return null;
  await faults[fault](zoo);
  const results = await zoo.settle(clientRun);
  const bob = await zoo.settle(zoo.connect('bob'));
  const stats = await zoo.settle(Promise.all(PATHS.map((path) => bob.exists(path))));
  return { results, nodeExists: stats.map((stat) => stat !== null) };
}

test.each<[keyof typeof faults, string[]]>([
  // An unknown outcome occurs both with and without the node, so the client could not be more precise.
  ['connection', ['done: exists', 'unknown: exists', 'unknown: missing']],
  ['server', ['done: exists', 'notDone: missing', 'unknown: exists', 'unknown: missing']],
])('after a %s failure, the reported outcome of each request is accurate', async (fault, expected) => {
  const seen = new Set<string>();
  let steps = 0;
  for (let run = await injectFaultAt(0, fault); run !== null; run = await injectFaultAt(++steps, fault)) {
    const { results, nodeExists } = run;
    for (const [i, result] of results.entries()) seen.add(`${result}: ${nodeExists[i] ? 'exists' : 'missing'}`);
  }
  expect(steps).toBeGreaterThan(20);
  expect([...seen].sort()).toEqual(expected);
});
