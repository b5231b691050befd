/** The differential check of lab 13: random sequences of writes, disconnects and refreshes. */
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { FakeServer, ROOT, type TreeModule } from './grade-fake-server.js';

/**
 * The gap that each action exercises. No events are delivered before the first connection, so writes alone do not
 * involve `onEvent`. The paths that an event marks dirty become visible only through a refresh, so such steps count
 * toward 13.3 if nothing else fails.
 */
const GAPS = {
  create: '13.1',
  write: '13.1',
  put: '13.1',
  delete: '13.2',
  remove: '13.2',
  connect: '13.3',
  disconnect: '13.3',
  oldServer: '13.3',
  refresh: '13.4',
  connectWithoutListing: '13.4',
} as const;

/** The actions to choose from. Repetition makes an action more likely. */
const ACTIONS = [
  ...(['create', 'create', 'write', 'write', 'write', 'put', 'put', 'put', 'put'] as const),
  ...(['delete', 'delete', 'remove', 'connect', 'connect', 'disconnect', 'oldServer'] as const),
  ...(['refresh', 'refresh', 'refresh', 'connectWithoutListing'] as const),
];
const PATHS = [ROOT, `${ROOT}/w1`, `${ROOT}/w10`, `${ROOT}/w1/order-17`];

interface Step {
  readonly action: keyof typeof GAPS;
  readonly path: string;
  readonly text: string;
}

export const TREE_COMPARISON: ComparisonSpec<TreeModule, FakeServer, Step> = {
  setup: (module, attempt) => {
    const server = new FakeServer(attempt, module);
    for (const path of PATHS) server.create(path, '0');
    return server;
  },
  generate: (random) => ({ action: oneOf(random, ACTIONS), path: oneOf(random, PATHS), text: `${random.integer(2)}` }),
  gapOf: ({ action }) => GAPS[action],
  apply: async (server, step) => {
    const result = await applyStep(server, step);
    // Changes in different branches may be emitted in either order.
    return { result, emitted: server.drainEmitted().sort() };
  },
  observe: (server) => ({ 'the cache contents': server.copy() }),
  simplify: simplifyToward<Step>({ path: ROOT, text: '0' }),
};

async function applyStep(server: FakeServer, { action, path, text }: Step): Promise<unknown> {
  switch (action) {
    case 'create':
      server.create(path, text);
      return;
    case 'write':
      server.set(path, text);
      return;
    case 'put':
      server.put(path);
      return;
    case 'delete':
      server.delete(path);
      return;
    case 'remove':
      // As after a read that finds no node.
      if (!server.nodeAt(path)) server.tree.remove(path);
      return;
    case 'connect':
      server.connect();
      return server.tree.refresh();
    case 'disconnect':
      server.disconnect();
      return;
    case 'oldServer':
      server.createByOldServer(path);
      return server.tree.refresh();
    case 'connectWithoutListing':
      server.attempt.record('readChildren gets no reply');
      server.answersListings = false;
      server.connect();
      await server.tree.refresh();
      server.answersListings = true;
      return;
    case 'refresh':
      await server.tree.refresh();
      return server.tree.hasDirtyPaths ? 'some paths are dirty' : 'no path is dirty';
  }
}
