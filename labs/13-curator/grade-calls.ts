/** The differential check of lab 13: random sequences of writes, disconnects and refreshes. */
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { FakeServer, isInSubtree, ROOT, type TreeModule } from './grade-fake-server.js';
import { parentOf } from './grade-subscriber.js';

export const SITUATIONS = {
  sameData: 'a write of the same data',
  recreated: 'a cached node with children was deleted and recreated',
  orphan: 'a read of a node whose parent is not cached',
  similarName: "a removed node whose path is a prefix of its sibling's",
  rootAppears: 'the root was created during a disconnect',
  rootDisappears: 'the root was deleted during a disconnect',
  oldServer: 'an old server reports a new child',
  readTimeout: 'the read of a cached node times out',
  discoveryTimeout: 'the read of an uncached node times out',
  listingTimeout: 'a listing times out without a reconnect',
} as const;

/**
 * The gap that each action exercises. No events are delivered before the first connection, so writes alone do not
 * involve `onEvent`. The paths that an event marks dirty become visible only through a refresh, so such steps count
 * toward 13.3 if nothing else fails.
 */
const GAPS = {
  create: '13.1',
  write: '13.1',
  recreate: '13.1',
  put: '13.1',
  delete: '13.2',
  remove: '13.2',
  connect: '13.3',
  disconnect: '13.3',
  refresh: '13.4',
  readsTimeOut: '13.4',
  listingsTimeOut: '13.4',
} as const;
type Action = keyof typeof GAPS;

/** The actions to choose from. Repetition makes an action more likely. */
const WRITES: readonly Action[] = ['create', 'create', 'create', 'write', 'write', 'recreate', 'delete', 'delete'];
/** These sequences stand in for `refresh`, so that a bug in `put` or `remove` is attributed to the right gap. */
const DIRECT_ACTIONS: readonly Action[] = [...WRITES, ...Array<Action>(10).fill('put'), 'remove', 'remove'];
const EVENT_ACTIONS: readonly Action[] = [
  ...WRITES,
  ...([
    'connect',
    'connect',
    'connect',
    'disconnect',
    'refresh',
    'refresh',
    'readsTimeOut',
    'listingsTimeOut',
  ] as const),
];
/** Relative to the root. Sorting puts `/w1-old` between `/w1` and its child. */
const PATHS = ['', '/w1', '/w10', '/w1/order-17', '/w1-old', '/w1/order-17/receipt'];
const INITIAL_PATHS = PATHS.slice(0, 4);

interface Config {
  readonly actions: readonly Action[];
  readonly root: string;
  readonly isOld: boolean;
  readonly epoch?: bigint;
}

interface Step {
  readonly action: Action;
  readonly path: string;
  readonly text: string;
  /** Whether the connection is lost just before a write, so that its events are missed. */
  readonly isMissed: boolean;
}

const absolute = (root: string, path: string): string => (root === '/' ? path || root : root + path);

export const TREE_COMPARISON: ComparisonSpec<TreeModule, FakeServer, Step, Config> = {
  configurations: [
    { actions: DIRECT_ACTIONS, root: ROOT, isOld: false },
    { actions: EVENT_ACTIONS, root: ROOT, isOld: false },
    { actions: EVENT_ACTIONS, root: ROOT, isOld: true },
    // The zxids of this epoch need more than the 53 bits of a number.
    { actions: EVENT_ACTIONS, root: '/', isOld: false, epoch: 1n << 28n },
  ],
  maxSteps: 30,
  setup: (module, attempt, { root, isOld, epoch = 0n }) => {
    const server = new FakeServer(attempt, module, { root, isOld, epoch });
    for (const path of INITIAL_PATHS) server.create(absolute(root, path), '0');
    return server;
  },
  generate: (random, index, { actions, root }) => {
    const isDirect = actions === DIRECT_ACTIONS;
    const paths = isDirect ? INITIAL_PATHS : [...PATHS, ''];
    const step = {
      action: oneOf(random, actions),
      path: absolute(root, oneOf(random, paths)),
      text: `${random.integer(2)}`,
      isMissed: !isDirect && random.integer(4) === 0,
    };
    // Most sequences begin by filling the cache.
    const initialPath = INITIAL_PATHS[index];
    if (initialPath === undefined || random.integer(5) === 0) return step;
    if (isDirect) return { ...step, action: 'put', path: absolute(root, initialPath) };
    return index === 0 ? { ...step, action: 'connect' } : step;
  },
  gapOf: ({ action }) => GAPS[action],
  apply: async (server, step) => {
    await applyStep(server, step);
    server.expectConsistent();
  },
  observe: (server) => ({
    // Changes in different branches may be emitted in either order.
    'the emitted changes': server.drainEmitted().sort(),
    'the cache contents': server.copy(),
    'the paths that childrenOf returns': [...server.tree.nodes.keys()]
      .flatMap((path) => [...server.tree.childrenOf(path)])
      .sort(),
  }),
  simplify: simplifyToward<Step>({ text: '0', isMissed: false }),
};

async function applyStep(server: FakeServer, { action, path, text, isMissed }: Step): Promise<void> {
  const { tree, nodes } = server;
  if (isMissed && server.isConnected && WRITES.includes(action)) server.disconnect();
  switch (action) {
    case 'create':
      if (!nodes.has(path) && server.watches.child.has(parentOf(path))) reach(SITUATIONS.oldServer);
      return server.create(path, text);
    case 'write':
      if (server.isConnected && tree.nodes.has(path) && `${nodes.get(path)?.data}` === text) reach(SITUATIONS.sameData);
      return server.set(path, text);
    case 'recreate':
      return server.recreate(path);
    case 'put':
      // A refresh would have read the parent first.
      if (isReplaced(server, parentOf(path))) return;
      if (nodes.has(path) && path !== ROOT && !tree.nodes.has(parentOf(path))) reach(SITUATIONS.orphan);
      return server.put(path);
    case 'delete':
      return server.delete(path);
    case 'remove':
      // As after a read that finds no node.
      server.delete(path);
      if (tree.nodes.has(path) && tree.nodes.has(`${path}0`)) reach(SITUATIONS.similarName);
      return tree.remove(path);
    case 'connect':
      if (!server.isConnected && server.requestCount > 0 && nodes.has(ROOT) !== tree.nodes.has(ROOT))
        reach(nodes.has(ROOT) ? SITUATIONS.rootAppears : SITUATIONS.rootDisappears);
      server.connect();
      return refresh(server);
    case 'disconnect':
      return server.disconnect();
    case 'refresh':
      return refresh(server);
    case 'readsTimeOut':
      server.attempt.record(`the reads of ${path} and its descendants time out`);
      return refreshWithTimeouts(server, (request) => {
        if (!isInSubtree(request.path, path)) return false;
        reach(tree.nodes.has(request.path) ? SITUATIONS.readTimeout : SITUATIONS.discoveryTimeout);
        return true;
      });
    case 'listingsTimeOut':
      server.attempt.record('the listings time out');
      return refreshWithTimeouts(server, ({ method }) => {
        if (method === 'readChildren') reach(SITUATIONS.listingTimeout);
        return method === 'readChildren';
      });
  }
}

/** Nothing changes during this refresh, so a connected cache must be up to date after it. */
async function refresh(server: FakeServer): Promise<void> {
  const { tree, attempt } = server;
  if (server.isConnected && [...tree.nodes.keys()].some((path) => isReplaced(server, parentOf(path))))
    reach(SITUATIONS.recreated);
  if (attempt.withoutRecording(() => tree.hasDirtyPaths)) await tree.refresh();
  if (server.isConnected) attempt.equal(tree.hasDirtyPaths, false, 'hasDirtyPaths');
}

/** How far a refresh gets despite timeouts depends on the answer, so only the state after the retry is compared. */
async function refreshWithTimeouts(server: FakeServer, timesOut: FakeServer['timesOut']): Promise<void> {
  if (!server.isConnected) server.connect();
  server.timesOut = timesOut;
  if (server.tree.hasDirtyPaths) await server.tree.refresh();
  server.timesOut = () => false;
  server.attempt.record('the server replies again');
  await refresh(server);
}

function isReplaced({ tree, nodes }: FakeServer, path: string): boolean {
  const [cached, current] = [tree.nodes.get(path), nodes.get(path)];
  return cached !== undefined && current !== undefined && cached.stat.czxid !== current.stat.czxid;
}
