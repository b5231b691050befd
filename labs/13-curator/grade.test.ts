/** The checks of lab 13, in the order of the handout. Each unit check needs only the gaps up to its own. */
import * as learners from '#13-curator/cached-tree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { TREE_GAME } from './grade-calls.js';
import { followsTheTree } from './grade-clients.js';
import { PaperServer } from './grade-paper-server.js';

const ONCE = 'Each change is emitted once, and applying the changes in order reproduces the cache.';
const EQUAL = 'When no path is dirty, the cache matches the server.';
const AFTER_A_BREAK = 'Changes made during a disconnect are found after the reconnect.';
const AS_PROMISED = 'Each method behaves as its doc comment specifies.';

const serverOf = (attempt: Attempt): PaperServer => new PaperServer(attempt, learners);

// -------------------------------------------------------------------------------------- 13.1 applying a read

unit({ gap: '13.1', name: 'a new node is added only if its parent is cached', invariant: ONCE }, (attempt) => {
  const server = serverOf(attempt);
  server.create('/payout', '7');
  server.create('/payout/w1');
  server.put('/payout/w1');
  server.expectTold();
  server.put('/payout');
  server.put('/payout/w1');
  server.expectTold('added /payout', 'added /payout/w1');
  server.expectCopy('/payout/w1=', '/payout=7');
});

unit(
  { gap: '13.1', name: 'a write emits a change, and rereading an unchanged node does not', invariant: ONCE },
  (attempt) => {
    const server = serverOf(attempt);
    server.create('/payout', '7');
    server.put('/payout');
    server.put('/payout');
    server.expectTold('added /payout');
    server.set('/payout', '8');
    server.put('/payout');
    server.expectTold('changed /payout');
    server.expectCopy('/payout=8');
  },
);

// ----------------------------------------------------------------------------------- 13.2 removing a subtree

unit({ gap: '13.2', name: 'descendants are removed before their parent', invariant: ONCE }, (attempt) => {
  const server = serverOf(attempt);
  for (const path of ['/payout', '/payout/w1', '/payout/w1/order-17']) {
    server.create(path);
    server.put(path);
  }
  server.takeTold();
  server.tree.remove('/payout/w2');
  server.expectTold();
  server.tree.remove('/payout/w1');
  server.expectTold('removed /payout/w1/order-17', 'removed /payout/w1');
  server.expectCopy('/payout=');
});

// -------------------------------------------------------------------------------- 13.3 handling watch events

unit({ gap: '13.3', name: 'a new connection or a watch event marks a path dirty', invariant: EQUAL }, (attempt) => {
  const server = serverOf(attempt);
  attempt.equal(server.tree.hasDirtyPaths, false, 'hasDirtyPaths');
  server.connect();
  attempt.equal(server.tree.hasDirtyPaths, true, 'hasDirtyPaths');
  const another = serverOf(attempt);
  another.isConnected = true;
  another.create('/payout');
  attempt.equal(another.tree.hasDirtyPaths, true, 'hasDirtyPaths');
});

unit({ gap: '13.3', name: 'a NodeDeleted event removes the node immediately', invariant: EQUAL }, (attempt) => {
  const server = serverOf(attempt);
  server.create('/payout');
  server.put('/payout');
  server.isConnected = true;
  server.delete('/payout');
  server.expectTold('added /payout', 'removed /payout');
});

// ------------------------------------------------------------------------------- 13.4 refreshing dirty paths

unit({ gap: '13.4', name: 'refresh discovers the whole subtree from the root', invariant: EQUAL }, async (attempt) => {
  const server = serverOf(attempt);
  for (const path of ['/payout', '/payout/w1', '/payout/w1/order-17', '/payout/w2']) server.create(path);
  server.connect();
  await server.tree.refresh();
  server.expectCopy('/payout/w1/order-17=', '/payout/w1=', '/payout/w2=', '/payout=');
  attempt.equal(server.tree.hasDirtyPaths, false, 'hasDirtyPaths');
});

unit({ gap: '13.4', name: 'parents are read before their children', invariant: ONCE }, async (attempt) => {
  const server = serverOf(attempt);
  server.create('/payout');
  server.put('/payout');
  server.create('/payout/w1');
  server.isConnected = true;
  server.set('/payout/w1', '17');
  server.set('/payout', '8');
  await server.tree.refresh();
  attempt.equal(server.asked.slice(0, 2), ['/payout', '/payout/w1'], 'the first two reads');
});

unit({ gap: '13.4', name: 'no node is read twice after a reconnect', invariant: EQUAL }, async (attempt) => {
  const server = serverOf(attempt);
  for (const path of ['/payout', '/payout/w1', '/payout/w2']) server.create(path);
  server.connect();
  await server.tree.refresh();
  server.asked.length = 0;
  server.connect();
  await server.tree.refresh();
  const twice = server.asked.filter((path, index) => server.asked.indexOf(path) !== index);
  attempt.equal(twice, [], 'the paths read twice');
});

unit(
  { gap: '13.4', name: 'a data change does not cause the children to be listed', invariant: EQUAL },
  async (attempt) => {
    const server = serverOf(attempt);
    server.create('/payout');
    server.create('/payout/w1');
    server.connect();
    await server.tree.refresh();
    server.listed.length = 0;
    server.set('/payout', '8');
    await server.tree.refresh();
    server.expectCopy('/payout/w1=', '/payout=8');
    attempt.equal(server.listed, [], 'the paths whose children were listed');
  },
);

unit({ gap: '13.4', name: 'siblings are read concurrently', invariant: EQUAL }, async (attempt) => {
  const server = serverOf(attempt);
  for (const path of ['/payout', '/payout/w1', '/payout/w2', '/payout/w3']) server.create(path);
  server.connect();
  await server.tree.refresh();
  attempt.equal(server.mostUnderWay, 3, 'the most reads in flight at once');
});

unit(
  { gap: '13.4', name: 'a failed read is not treated as a missing node', invariant: AFTER_A_BREAK },
  async (attempt) => {
    const server = serverOf(attempt);
    server.create('/payout');
    server.connect();
    await server.tree.refresh();
    server.set('/payout', '8');
    server.disconnect();
    await server.tree.refresh();
    server.expectCopy('/payout=');
    attempt.equal(server.tree.hasDirtyPaths, true, 'hasDirtyPaths');
  },
);

// ------------------------------------------------------------------------------------------ simulated server

simulated(
  { gap: '13.4', name: 'the cache converges under rapid writes', invariant: EQUAL, points: 3, seeds: 10 },
  async (attempt) => followsTheTree(attempt, { breakChance: 0, withNewBranches: false }),
);

simulated(
  {
    gap: '13.3',
    name: 'the cache finds changes made during a disconnect',
    invariant: AFTER_A_BREAK,
    points: 5,
    seeds: 15,
  },
  async (attempt) => followsTheTree(attempt, { breakChance: 0.3, withNewBranches: false }),
);

simulated(
  {
    gap: '13.1',
    name: 'the cache handles subtrees that are deleted and recreated',
    invariant: ONCE,
    points: 5,
    seeds: 20,
  },
  async (attempt) => followsTheTree(attempt, { breakChance: 0.15, withNewBranches: true }),
);

compared(
  { gap: '13.4', name: 'random call sequences match the reference solution', invariant: AS_PROMISED, points: 3 },
  TREE_GAME,
);
