/** The budgets of lab 13: the requests and round trips that a cache of five workers with four orders each takes. */
import * as submission from '#13-curator/cached-tree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { FakeServer, flushMicrotasks, ROOT } from './grade-fake-server.js';

const WORKERS = ['w1', 'w2', 'w3', 'w4', 'w5'].map((name) => `${ROOT}/${name}`);
const ORDERS = ['order-1', 'order-2', 'order-3', 'order-4'];

/** Loads the tree, follows bursts of writes to its inner nodes, and reloads it after a reconnect. */
export async function measureRequests(attempt: Attempt): Promise<number> {
  const server = createServer(attempt);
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
  return server.requestCount;
}

export async function measureRoundTrips(attempt: Attempt): Promise<number> {
  const server = createServer(attempt);
  const loading = await connectAndRefresh(server);
  server.disconnect();
  server.set(`${ROOT}/w5/order-4`, 'paid');
  return loading + (await connectAndRefresh(server));
}

function createServer(attempt: Attempt): FakeServer {
  const server = new FakeServer(attempt, submission, { holdsReplies: true });
  const orders = WORKERS.flatMap((worker) => ORDERS.map((order) => `${worker}/${order}`));
  for (const path of [ROOT, ...WORKERS, ...orders]) server.create(path);
  return server;
}

function connectAndRefresh(server: FakeServer): Promise<number> {
  server.connect();
  return refresh(server);
}

/** @returns the number of round trips, each of which answers all the requests in flight */
async function refresh(server: FakeServer): Promise<number> {
  const refreshed = server.tree.refresh();
  let roundTrips = 0;
  await Promise.race([refreshed, flushMicrotasks()]);
  while (server.inFlight.length > 0) {
    roundTrips++;
    for (const { finish } of server.inFlight.splice(0)) finish(true);
    await flushMicrotasks();
  }
  await refreshed;
  server.expectUpToDate();
  return roundTrips;
}
