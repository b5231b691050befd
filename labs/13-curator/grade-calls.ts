/** A server that changes, a connection that comes and goes, and a copy that catches up, in any order. */
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { PaperServer, ROOT, type TreeModule } from './grade-paper-server.js';

/**
 * Until there is a connection nobody hears what happens on the server. What an event has marked shows only when it is read. So
 * that belongs to 13.3 when nothing else is in the way.
 */
const GAPS = {
  create: '13.1',
  write: '13.1',
  put: '13.1',
  delete: '13.2',
  remove: '13.2',
  connect: '13.3',
  breaks: '13.3',
  oldServer: '13.3',
  refresh: '13.4',
  connectInPart: '13.4',
} as const;

/** What happens most stands there more than once. */
const WHAT = [
  ...(['create', 'create', 'write', 'write', 'write', 'put', 'put', 'put', 'put'] as const),
  ...(['delete', 'delete', 'remove', 'connect', 'connect', 'breaks', 'oldServer'] as const),
  ...(['refresh', 'refresh', 'refresh', 'connectInPart'] as const),
];
const PATHS = [ROOT, `${ROOT}/w1`, `${ROOT}/w10`, `${ROOT}/w1/order-17`];

interface Step {
  readonly what: keyof typeof GAPS;
  readonly path: string;
  readonly text: string;
}

export const TREE_GAME: ComparisonSpec<TreeModule, PaperServer, Step> = {
  setup: (module, attempt) => {
    const server = new PaperServer(attempt, module);
    for (const path of PATHS) server.create(path, '0');
    return server;
  },
  generate: (random) => ({ what: oneOf(random, WHAT), path: oneOf(random, PATHS), text: `${random.integer(2)}` }),
  gapOf: ({ what }) => GAPS[what],
  apply: async (server, step) => {
    const result = await play(server, step);
    // Who is told of two branches may be told of either first.
    return { result, told: server.takeTold().sort() };
  },
  observe: (server) => ({ 'what the copy has': server.copy() }),
  simplify: simplifyToward<Step>({ path: ROOT, text: '0' }),
};

async function play(server: PaperServer, { what, path, text }: Step): Promise<unknown> {
  switch (what) {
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
      // As when an answer says that there is none.
      if (!server.nodeAt(path)) server.tree.remove(path);
      return;
    case 'connect':
      server.connect();
      return server.tree.refresh();
    case 'breaks':
      server.disconnect();
      return;
    case 'oldServer':
      server.createByOldServer(path);
      return server.tree.refresh();
    case 'connectInPart':
      server.attempt.record('nobody answers who asks for children');
      server.hasLists = false;
      server.connect();
      await server.tree.refresh();
      server.hasLists = true;
      return;
    case 'refresh':
      await server.tree.refresh();
      return server.tree.hasDirtyPaths ? 'something is still to be read' : 'nothing is left to be read';
  }
}
