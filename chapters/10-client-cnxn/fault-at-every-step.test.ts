/** Something breaks at each step of a conversation, from the first packet to the last answer. */
import { expect, test } from 'vitest';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

type Result = 'done' | 'notDone' | 'unknown';

const PATHS = ['/a', '/b', '/c', '/d'];

/** Connects, and creates some nodes: the first two at once, the others one after the other. */
async function converse(zoo: SimulatedServer): Promise<Result[]> {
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
  /** For so long that clients look for it in vain. */
  server: async (zoo: SimulatedServer) => {
    zoo.kill();
    await zoo.simulation.runFor(500);
    await zoo.settle(zoo.restart());
  },
} as const;

/** @returns null when the conversation was over before */
async function breakAt(
  step: number,
  fault: keyof typeof faults,
): Promise<{ results: Result[]; isThere: boolean[] } | null> {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const { simulation } = zoo;
  const start = simulation.eventCount;
  let isOver = false;
  const conversation = converse(zoo).finally(() => {
    isOver = true;
  });
  await simulation.runUntil(() => isOver || simulation.eventCount === start + step);
  if (isOver) return null;
  await faults[fault](zoo);
  const results = await zoo.settle(conversation);
  const bob = await zoo.settle(zoo.connect('bob'));
  const stats = await zoo.settle(Promise.all(PATHS.map((path) => bob.exists(path))));
  return { results, isThere: stats.map((stat) => stat !== null) };
}

test.each<[keyof typeof faults, string[]]>([
  // Of what is unknown, some is done and some is not: no client could know more.
  ['connection', ['done: there', 'unknown: not there', 'unknown: there']],
  ['server', ['done: there', 'notDone: not there', 'unknown: not there', 'unknown: there']],
])('the %s breaks: what a client says of its requests is true', async (fault, expected) => {
  const seen = new Set<string>();
  let steps = 0;
  for (let run = await breakAt(0, fault); run !== null; run = await breakAt(++steps, fault)) {
    const { results, isThere } = run;
    for (const [i, result] of results.entries()) seen.add(`${result}: ${isThere[i] ? 'there' : 'not there'}`);
  }
  expect(steps).toBeGreaterThan(20);
  expect([...seen].sort()).toEqual(expected);
});
