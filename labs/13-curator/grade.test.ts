/** The checks of lab 13, in the order of the handout. Each unit check needs only the gaps up to its own. */
import * as submission from '#13-curator/cached-tree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { budget, compared, explored, simulated, USE_BIGINTS, unit } from '../runner/checks/checks.js';
import { measureRequests, measureRoundTrips } from './grade-budgets.js';
import { SITUATIONS, TREE_COMPARISON } from './grade-calls.js';
import { checkCacheConverges } from './grade-clients.js';
import { FakeServer, flushMicrotasks } from './grade-fake-server.js';
import { SEARCH_SITUATIONS, TREE_SEARCH } from './grade-search.js';

const EMITTED_ONCE = 'Each change is emitted once, and applying the changes in order reproduces the cache.';
const CONVERGES = 'When no path is dirty, the cache matches the server.';
const CATCHES_UP = 'Changes made during a disconnect are found after the reconnect.';
const FEW_REQUESTS = 'A refresh reads only what may have changed, and pipelines its reads.';
const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';

const createServer = (attempt: Attempt): FakeServer => new FakeServer(attempt, submission);

function expectOneChangePerWrite(attempt: Attempt, epoch: bigint): void {
  const server = new FakeServer(attempt, submission, { epoch });
  server.create('/payout', '7');
  server.put('/payout');
  server.put('/payout');
  server.expectEmitted('added /payout');
  server.set('/payout', '8');
  server.put('/payout');
  server.expectEmitted('changed /payout');
  server.expectCopy('/payout=8');
}

// -------------------------------------------------------------------------------------- 13.1 applying a read

unit({ gap: '13.1', name: 'a new node is added only if its parent is cached', invariant: EMITTED_ONCE }, (attempt) => {
  const server = createServer(attempt);
  server.create('/payout', '7');
  server.create('/payout/w1');
  server.put('/payout/w1');
  server.expectEmitted();
  server.put('/payout');
  server.put('/payout/w1');
  server.expectEmitted('added /payout', 'added /payout/w1');
  server.expectCopy('/payout/w1=', '/payout=7');
});

unit(
  { gap: '13.1', name: 'a write emits a change, and rereading an unchanged node does not', invariant: EMITTED_ONCE },
  (attempt) => expectOneChangePerWrite(attempt, 0n),
);

// ----------------------------------------------------------------------------------- 13.2 removing a subtree

unit({ gap: '13.2', name: 'descendants are removed before their parent', invariant: EMITTED_ONCE }, (attempt) => {
  const server = createServer(attempt);
  for (const path of ['/payout', '/payout/w1', '/payout/w1/order-17', '/payout/w10']) {
    server.create(path);
    server.put(path);
  }
  server.drainEmitted();
  server.tree.remove('/payout/w2');
  server.expectEmitted();
  server.tree.remove('/payout/w1');
  server.expectEmitted('removed /payout/w1/order-17', 'removed /payout/w1');
  server.expectCopy('/payout/w10=', '/payout=');
});

// -------------------------------------------------------------------------------- 13.3 handling watch events

unit({ gap: '13.3', name: 'a new connection or a watch event marks a path dirty', invariant: CONVERGES }, (attempt) => {
  const server = createServer(attempt);
  attempt.equal(server.tree.hasDirtyPaths, false, 'hasDirtyPaths');
  server.connect();
  attempt.equal(server.tree.hasDirtyPaths, true, 'hasDirtyPaths');
  const another = createServer(attempt);
  another.isConnected = true;
  another.create('/payout');
  attempt.equal(another.tree.hasDirtyPaths, true, 'hasDirtyPaths');
  for (const type of ['DataWatchRemoved', 'ChildWatchRemoved', 'PersistentWatchRemoved'] as const) {
    const loaded = createServer(attempt);
    loaded.create('/payout');
    loaded.put('/payout');
    loaded.isConnected = true;
    loaded.notify(type, '/payout');
    attempt.equal(loaded.tree.hasDirtyPaths, true, 'hasDirtyPaths');
  }
  const partial = createServer(attempt);
  partial.create('/payout');
  partial.create('/payout/w1');
  partial.put('/payout');
  partial.isConnected = true;
  attempt.record('/payout/w1 is not cached, because it has been unreadable until now');
  partial.set('/payout/w1', '17');
  attempt.equal(partial.tree.hasDirtyPaths, true, 'hasDirtyPaths');
});

unit({ gap: '13.3', name: 'a NodeDeleted event removes the node immediately', invariant: CONVERGES }, (attempt) => {
  const server = createServer(attempt);
  server.create('/payout');
  server.put('/payout');
  server.isConnected = true;
  server.delete('/payout');
  server.expectEmitted('added /payout', 'removed /payout');
});

// ------------------------------------------------------------------------------- 13.4 refreshing dirty paths

unit(
  { gap: '13.4', name: 'refresh discovers the whole subtree from the root', invariant: CONVERGES },
  async (attempt) => {
    const server = createServer(attempt);
    for (const path of ['/payout', '/payout/w1', '/payout/w1/order-17', '/payout/w2']) server.create(path);
    server.connect();
    await server.tree.refresh();
    server.expectCopy('/payout/w1/order-17=', '/payout/w1=', '/payout/w2=', '/payout=');
    attempt.equal(server.tree.hasDirtyPaths, false, 'hasDirtyPaths');
  },
);

unit({ gap: '13.4', name: 'parents are read before their children', invariant: EMITTED_ONCE }, async (attempt) => {
  const server = createServer(attempt);
  server.create('/payout');
  server.put('/payout');
  server.create('/payout/w1');
  server.isConnected = true;
  server.set('/payout/w1', '17');
  server.set('/payout', '8');
  await server.tree.refresh();
  attempt.equal(server.readPaths.slice(0, 2), ['/payout', '/payout/w1'], 'the first two reads');
  const paths = ['/', '/w1', '/w1/order-17'];
  const wholeTree = new FakeServer(attempt, submission, { root: '/' });
  for (const path of paths) {
    wholeTree.create(path);
    wholeTree.put(path);
  }
  wholeTree.isConnected = true;
  for (const dirtyPaths of [paths, ['/', '/w1/order-17']]) {
    for (const path of [...dirtyPaths].reverse()) wholeTree.set(path, '8');
    await wholeTree.tree.refresh();
    const reads = new Set(wholeTree.readPaths.splice(0).filter((path) => dirtyPaths.includes(path)));
    attempt.equal([...reads], dirtyPaths, 'the order of the reads');
  }
});

unit(
  { gap: '13.4', name: 'a failed read is not treated as a missing node', invariant: CATCHES_UP },
  async (attempt) => {
    const server = createServer(attempt);
    server.create('/payout');
    server.connect();
    await server.tree.refresh();
    server.set('/payout', '8');
    server.timesOut = () => true;
    attempt.record('the reads time out');
    await server.tree.refresh();
    server.expectCopy('/payout=');
    attempt.equal(server.tree.hasDirtyPaths, true, 'hasDirtyPaths');
  },
);

unit({ gap: '13.4', name: 'an unreadable node is treated as missing', invariant: CONVERGES }, async (attempt) => {
  const server = createServer(attempt);
  for (const path of ['/payout', '/payout/w1', '/payout/w1/order-17', '/payout/w2']) server.create(path);
  attempt.record('the client is not allowed to read /payout/w2');
  server.unreadable.add('/payout/w2');
  server.connect();
  await server.tree.refresh();
  server.expectCopy('/payout/w1/order-17=', '/payout/w1=', '/payout=');
  server.set('/payout/w1', '17');
  attempt.record('the client loses its permission to read /payout/w1');
  server.unreadable.add('/payout/w1');
  await server.tree.refresh();
  server.expectCopy('/payout=');
  attempt.equal(server.tree.hasDirtyPaths, false, 'hasDirtyPaths');
  attempt.record('the client is given permission to read /payout/w2');
  server.unreadable.delete('/payout/w2');
  server.set('/payout/w2', '18');
  await server.tree.refresh();
  server.expectCopy('/payout/w2=18', '/payout=');
});

unit({ gap: '13.4', name: 'refresh resolves despite continuous writes', invariant: FEW_REQUESTS }, async (attempt) => {
  const server = new FakeServer(attempt, submission, { holdsReplies: true });
  server.create('/payout');
  server.connect();
  const refreshed = server.tree.refresh();
  await Promise.race([refreshed, flushMicrotasks()]);
  for (let round = 0; round < 4 && server.inFlight.length > 0; round++) {
    server.set('/payout', `${round}`);
    attempt.record('the server replies');
    for (const { finish } of server.inFlight.splice(0)) finish(true);
    await flushMicrotasks();
  }
  if (server.inFlight.length > 0)
    attempt.fail('it leaves later events for the next call', 'it keeps reading', 'refresh()');
  await refreshed;
});

unit(
  { gap: '13.4', name: 'a reconnect during a refresh attaches no node to a stale parent', invariant: EMITTED_ONCE },
  async (attempt) => {
    const server = new FakeServer(attempt, submission, { holdsReplies: true });
    const paths = ['/payout', '/payout/w1', '/payout/w1/order-17'];
    for (const path of paths) {
      server.create(path);
      server.put(path);
    }
    server.drainEmitted();
    server.connect();
    const interrupted = server.tree.refresh();
    await Promise.race([interrupted, flushMicrotasks()]);
    server.disconnect();
    await flushMicrotasks();
    server.recreate('/payout');
    server.connect();
    await server.replyUntilDone(interrupted);
    await server.replyUntilDone(server.tree.refresh());
    const added = server.drainEmitted().filter((change) => change.startsWith('added'));
    if (added.length > paths.length)
      attempt.fail('each new node is added once', added.join(', '), 'the emitted changes');
  },
);

// ------------------------------------------------------------------------------------------ simulated server

simulated(
  { gap: '13.4', name: 'the cache converges under rapid writes', invariant: CONVERGES, points: 3, seeds: 10 },
  async (attempt) => checkCacheConverges(attempt, { disconnectProbability: 0, recreatesSubtrees: false }),
);

simulated(
  {
    gap: '13.3',
    name: 'the cache finds changes made during a disconnect',
    invariant: CATCHES_UP,
    points: 5,
    seeds: 15,
  },
  async (attempt) => checkCacheConverges(attempt, { disconnectProbability: 0.3, recreatesSubtrees: false }),
);

simulated(
  {
    gap: '13.1',
    name: 'the cache handles subtrees that are deleted and recreated',
    invariant: EMITTED_ONCE,
    points: 5,
    seeds: 20,
  },
  async (attempt) => checkCacheConverges(attempt, { disconnectProbability: 0.15, recreatesSubtrees: true }),
);

compared(
  {
    gap: '13.4',
    name: 'random call sequences match the reference solution',
    invariant: MATCHES_CONTRACT,
    points: 2,
    situations: Object.values(SITUATIONS),
  },
  {
    ...TREE_COMPARISON,
    configurations: TREE_COMPARISON.configurations?.map((config) => ({ ...config, epoch: 0n })) ?? [],
  },
);

// ----------------------------------------------------------------------------------------- exhaustive search

explored(
  {
    gap: '13.4',
    name: 'the cache converges in every order of writes, replies and reconnects',
    invariant: CONVERGES,
    points: 3,
    situations: Object.values(SEARCH_SITUATIONS),
  },
  TREE_SEARCH,
);

// --------------------------------------------------------------------------------------------------- budgets

budget(
  {
    gap: '13.4',
    name: 'keeping the cache current takes few requests',
    invariant: FEW_REQUESTS,
    points: 2,
    unit: 'requests',
    reference: 104,
    limit: 125,
  },
  measureRequests,
);

budget(
  {
    gap: '13.4',
    name: 'loading and reloading the cache take few round trips',
    invariant: FEW_REQUESTS,
    points: 2,
    unit: 'round trips',
    reference: 7,
    limit: 12,
  },
  measureRoundTrips,
);

// ---------------------------------------------------------------------------------------------------- corner cases

unit(
  {
    gap: '13.1',
    name: 'a write is noticed when zxids exceed 53 bits',
    invariant: EMITTED_ONCE,
    points: 0,
    cornerCase: USE_BIGINTS,
  },
  (attempt) => {
    expectOneChangePerWrite(attempt, 1n << 28n);
  },
);

compared(
  {
    gap: '13.4',
    name: 'random call sequences with zxids beyond 53 bits',
    invariant: MATCHES_CONTRACT,
    cornerCase: USE_BIGINTS,
  },
  TREE_COMPARISON,
);
