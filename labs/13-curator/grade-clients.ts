/** The simulated checks of lab 13: a cache with the learner's code, a concurrent writer, and connection losses. */
import { Buffer } from 'node:buffer';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { CacheChange } from '#13-curator/cache/cache-changes.js';
import { openCache } from '#13-curator/tree-cache.js';
import type { NodeView } from '#simulator/cluster/server/data-views.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { Subscriber } from './grade-subscriber.js';

const ROOT = '/payout';
/** Few names, so that nodes are often deleted and recreated. */
const NAMES = ['a', 'b', 'c'];
const ROUNDS = 25;
/** Long enough for every client to reconnect and receive all pending events. */
const QUIET_MS = 3000;

export interface Workload {
  /** The probability, per round, that the cache's client is disconnected for a while. */
  readonly disconnectProbability: number;
  /** Whether subtrees are deleted and immediately recreated. */
  readonly recreatesSubtrees: boolean;
}

/** Makes random writes, then checks that both the cache and a subscriber that applies its changes match the server. */
export async function checkCacheConverges(attempt: SimulatedAttempt, workload: Workload): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const alice = await zoo.settle(zoo.connect('alice'));
  await zoo.settle(alice.ensurePath(`${ROOT}/a/b`));
  const w1 = await zoo.settle(zoo.connect('w1', { retryDelayMs: 20, sessionTimeoutMs: 20_000 }));
  attempt.record(`w1 opens a cache of ${ROOT}`);
  const cache = await zoo.settle(openCache(w1, ROOT));
  const subscriber = new Subscriber(ROOT);
  const following = follow(cache.changes(), subscriber);
  for (let round = 0; round < ROUNDS; round++) {
    const isDisconnected = attempt.random.withProbability(workload.disconnectProbability);
    if (isDisconnected) {
      attempt.record('w1 loses its connection');
      zoo.simulation.network.breakConnections('w1', 'server');
      zoo.simulation.network.partition('w1', 'server');
    }
    for (let count = 1 + attempt.random.integer(4); count > 0; count--) change(attempt, alice, workload);
    await zoo.simulation.runFor(attempt.random.integer(4));
    if (isDisconnected) zoo.simulation.network.heal();
    await zoo.simulation.runFor(attempt.random.integer(isDisconnected ? 60 : 4));
    for (const problem of subscriber.problems) attempt.fail('consistent changes', problem, 'the changes emitted to w1');
  }
  attempt.record('the writes and faults stop');
  await zoo.simulation.runFor(QUIET_MS);
  const nodes = zoo.nodes().filter(({ path }) => path.startsWith(ROOT));
  const expected = formatNodes(nodes.map((node) => [node.path, node]));
  attempt.equal(formatNodes(cache), expected, 'the cache contents');
  for (const problem of subscriber.problems) attempt.fail('consistent changes', problem, 'the changes emitted to w1');
  attempt.equal(formatNodes(subscriber.copy()), expected, 'the result of applying the emitted changes');
  cache.close();
  await zoo.settle(following);
}

async function follow(changes: AsyncIterable<CacheChange>, subscriber: Subscriber): Promise<void> {
  for await (const change of changes) subscriber.apply(change);
}

/** Starts a random write without waiting for it, so that several are in flight at once. */
function change(attempt: SimulatedAttempt, alice: ZooKeeper, { recreatesSubtrees }: Workload): void {
  const { random } = attempt;
  const depth = 1 + random.integer(3);
  const path = ROOT + Array.from({ length: depth }, () => `/${NAMES[random.integer(NAMES.length)]}`).join('');
  const text = `${random.integer(1000)}`;
  const start = (description: string, run: Promise<unknown>): void => {
    attempt.record(`alice ${description}`);
    run.catch((error: unknown) => {
      if (!(error instanceof KeeperException)) throw error;
    });
  };
  const kind = random.integer(recreatesSubtrees ? 5 : 3);
  if (kind === 0) start(`creates ${path} and its missing ancestors`, alice.ensurePath(path));
  else if (kind === 1) start(`writes ${text} to ${path}`, alice.setData(path, text));
  else if (kind === 2) start(`deletes ${path} recursively`, alice.deleteRecursive(path));
  else {
    const branch = path.slice(0, ROOT.length + 2);
    start(`deletes ${branch} recursively and recreates ${branch}/a`, recreateSubtree(alice, branch));
  }
}

async function recreateSubtree(alice: ZooKeeper, branch: string): Promise<void> {
  await alice.deleteRecursive(branch);
  await alice.ensurePath(`${branch}/a`);
}

const formatNodes = (nodes: Iterable<readonly [string, Pick<NodeView, 'data' | 'stat'>]>): string[] =>
  Array.from(
    nodes,
    ([path, { data, stat }]) => `${path}=${Buffer.from(data ?? [])}, created by 0x${stat.czxid.toString(16)}`,
  ).sort();
