/** The budgets of lab 13: the requests and round trips that a cache of workers and their orders takes. */
import * as submission from '#13-curator/cached-tree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { FakeServer, ROOT } from './grade-fake-server.js';

const childPaths = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}${index + 1}`);

const WORKERS = childPaths(`${ROOT}/w`, 5);
/** So many that reading them in batches of a fixed size misses the budget. */
const MANY_WORKERS = childPaths(`${ROOT}/w`, 500);

/** Loads the tree, follows bursts of writes to its inner nodes, and reloads it after a reconnect. */
export async function measureRequests(attempt: Attempt): Promise<number> {
  const server = createServer(attempt, WORKERS, 4);
  await connectAndRefresh(server);
  for (let burst = 0; burst < 20; burst++) {
    for (let write = 0; write < 3; write++) {
      server.set(ROOT, `${write}`);
      server.set(WORKERS[burst % WORKERS.length] as string, `${write}`);
    }
    await refresh(server);
  }
  server.disconnect();
  await connectAndRefresh(server);
  const { requestCount } = server;
  await expectNoReload(attempt, server);
  return requestCount;
}

/** An answer may reread the node's parent and siblings, but not the whole tree. */
async function expectNoReload(attempt: Attempt, server: FakeServer): Promise<void> {
  const worker = WORKERS[0] as string;
  const changes = {
    'a create': () => server.create(`${worker}/receipt`),
    'a NodeChildrenChanged': () => server.notify('NodeChildrenChanged', worker),
    'a delete': () => server.delete(`${worker}/receipt`),
  };
  const nodeCount = server.tree.nodes.size;
  for (const [name, change] of Object.entries(changes)) {
    const before = server.requestCount;
    change();
    if (server.tree.hasDirtyPaths) await refresh(server);
    const requests = server.requestCount - before;
    if (requests >= nodeCount)
      attempt.fail('fewer than the tree has nodes', `${requests}`, `the requests after ${name}`);
  }
}

export async function measureRoundTrips(attempt: Attempt): Promise<number> {
  const server = createServer(attempt, MANY_WORKERS, 1);
  const loading = await connectAndRefresh(server);
  server.disconnect();
  server.set(`${ROOT}/w5/order-1`, 'paid');
  return loading + (await connectAndRefresh(server));
}

function createServer(attempt: Attempt, workers: readonly string[], ordersPerWorker: number): FakeServer {
  const server = new FakeServer(attempt, submission, { holdsReplies: true });
  const orders = workers.flatMap((worker) => childPaths(`${worker}/order-`, ordersPerWorker));
  attempt.record(`${ROOT} has ${workers.length} children and ${orders.length} grandchildren`);
  attempt.withoutRecording(() => {
    for (const path of [ROOT, ...workers, ...orders]) server.create(path);
  });
  return server;
}

function connectAndRefresh(server: FakeServer): Promise<number> {
  server.connect();
  return refresh(server);
}

/** @returns the number of round trips */
async function refresh(server: FakeServer): Promise<number> {
  const roundTrips = await server.replyUntilDone(server.tree.refresh());
  server.expectUpToDate();
  return roundTrips;
}
