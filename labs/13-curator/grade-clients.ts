/** A client whose cache has the learner's file in it, somebody who changes what is there, and a connection that breaks. */
import { Buffer } from 'node:buffer';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { openCache } from '#13-curator/tree-cache.js';
import type { NodeView } from '#simulator/cluster/server/data-views.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { Follower } from './grade-follower.js';

const ROOT = '/payout';
/** Few, so that nodes go and come again. */
const NAMES = ['a', 'b', 'c'];
const ROUNDS = 25;
/** Long enough for everybody to be connected again, and to hear of everything. */
const QUIET_MS = 3000;

export interface Course {
  /** How often the connection breaks, and stays away for a while. */
  readonly breakChance: number;
  /** Whether branches are deleted and created again at once. */
  readonly withNewBranches: boolean;
}

/** Others change the tree; in the end the cache has to be equal to it, and whoever applies its changes as well. */
export async function followsTheTree(attempt: SimulatedAttempt, course: Course): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const alice = await zoo.settle(zoo.connect('alice'));
  await zoo.settle(alice.ensurePath(`${ROOT}/a/b`));
  const w1 = await zoo.settle(zoo.connect('w1', { retryDelayMs: 20, sessionTimeoutMs: 20_000 }));
  attempt.record(`w1 opens a cache of ${ROOT}`);
  const cache = await zoo.settle(openCache(w1, ROOT));
  const follower = new Follower(ROOT);
  const following = follow(cache.changes(), follower);
  for (let round = 0; round < ROUNDS; round++) {
    const isAway = attempt.random.withProbability(course.breakChance);
    if (isAway) {
      attempt.record('w1 loses its connection');
      zoo.simulation.network.breakConnections('w1', 'server');
      zoo.simulation.network.partition('w1', 'server');
    }
    for (let count = 1 + attempt.random.integer(4); count > 0; count--) change(attempt, alice, course);
    await zoo.simulation.runFor(attempt.random.integer(4));
    if (isAway) zoo.simulation.network.heal();
    await zoo.simulation.runFor(attempt.random.integer(isAway ? 60 : 4));
    for (const problem of follower.problems) attempt.fail('changes that fit', problem, 'what w1 is told');
  }
  attempt.record('nothing happens for a while');
  await zoo.simulation.runFor(QUIET_MS);
  const nodes = zoo.nodes().filter(({ path }) => path.startsWith(ROOT));
  const expected = linesOf(nodes.map((node) => [node.path, node]));
  attempt.equal(linesOf(cache), expected, 'what the cache has');
  for (const problem of follower.problems) attempt.fail('changes that fit', problem, 'what w1 is told');
  attempt.equal(linesOf(follower.copy()), expected, 'what somebody has who applies the changes');
  cache.close();
  await zoo.settle(following);
}

async function follow(changes: AsyncIterable<Parameters<Follower['take']>[0]>, follower: Follower): Promise<void> {
  for await (const change of changes) follower.take(change);
}

/** Does not wait: several changes are under way at once. */
function change(attempt: SimulatedAttempt, alice: ZooKeeper, { withNewBranches }: Course): void {
  const { random } = attempt;
  const depth = 1 + random.integer(3);
  const path = ROOT + Array.from({ length: depth }, () => `/${NAMES[random.integer(NAMES.length)]}`).join('');
  const text = `${random.integer(1000)}`;
  const does = (what: string, run: Promise<unknown>): void => {
    attempt.record(`alice ${what}`);
    run.catch((error: unknown) => {
      if (!(error instanceof KeeperException)) throw error;
    });
  };
  const kind = random.integer(withNewBranches ? 5 : 3);
  if (kind === 0) does(`creates ${path}, and what leads to it`, alice.ensurePath(path));
  else if (kind === 1) does(`writes ${text} into ${path}`, alice.setData(path, text));
  else if (kind === 2) does(`deletes ${path} and all below it`, alice.deleteRecursive(path));
  else {
    const branch = path.slice(0, ROOT.length + 2);
    does(`deletes ${branch} and all below it, and creates ${branch}/a again`, anew(alice, branch));
  }
}

async function anew(alice: ZooKeeper, branch: string): Promise<void> {
  await alice.deleteRecursive(branch);
  await alice.ensurePath(`${branch}/a`);
}

const linesOf = (nodes: Iterable<readonly [string, Pick<NodeView, 'data' | 'stat'>]>): string[] =>
  Array.from(
    nodes,
    ([path, { data, stat }]) => `${path}=${Buffer.from(data ?? [])}, created by 0x${stat.czxid.toString(16)}`,
  ).sort();
