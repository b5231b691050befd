/**
 * The end of a run, without any fault. Elections and retries repair many bugs, so a run with faults cannot tell that a
 * server needs them all the time.
 *
 * - `a-healthy-ensemble-is-stable`: no role ends, and on every server a client's requests succeed and its session lasts.
 * - `silent-sessions-expire`, within a few ticks of their timeout.
 */
import { hex } from '#06-network-protocol/ids.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Violation } from '#29-zab/simulation/zab-checker.js';
import type { SimulatedEnsemble, ZooKeeper } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const SESSION_TIMEOUT_MS = 4000;
/** Covers the rounding to a tick, a late report from a learner, and a slow disk. */
const EXPIRY_DELAY_MS = 3000;
const STABLE = 'a-healthy-ensemble-is-stable';

/** @param zoo all its running servers are serving, and no fault is pending */
export async function checkCalmPeriod(zoo: SimulatedEnsemble): Promise<Violation | null> {
  const { simulation } = zoo;
  const startMs = simulation.nowMs;
  const servers = zoo.members.filter(({ peer }) => peer !== null);
  const clients = await zoo
    .settle(Promise.all(servers.map(({ id }) => useServer(zoo, Number(id)))))
    .catch((error: Error) => error);
  if (clients instanceof Error) return { invariant: STABLE, details: `a client failed: ${clients.message}` };
  const victim = simulation.random.integer(servers.length);
  simulation.machine(`visitor${servers[victim]?.id}`).kill();
  await simulation.runFor(SESSION_TIMEOUT_MS + EXPIRY_DELAY_MS);
  for (const [index, { id, peer, events }] of servers.entries()) {
    const { sessionId } = clients[index] as ZooKeeper;
    const session = `session 0x${hex(sessionId)} on server ${id}`;
    if (events.some(({ atMs }) => atMs > startMs)) return { invariant: STABLE, details: `server ${id} lost its role` };
    const isOpen = peer?.database.sessionTimeoutsMs.has(sessionId);
    if (index === victim && isOpen) return { invariant: 'silent-sessions-expire', details: `${session} is still open` };
    if (index !== victim && !isOpen) return { invariant: STABLE, details: `${session} has expired` };
  }
  return null;
}

/** Opens a session, pipelines requests, and leaves an ephemeral node, which only a global session can own. */
async function useServer(zoo: SimulatedEnsemble, id: number): Promise<ZooKeeper> {
  const name = `visitor${id}`;
  const client = await zoo.connect(name, { to: id, sessionTimeoutMs: SESSION_TIMEOUT_MS });
  const path = `/${name}`;
  await Promise.all([
    client.create(path, '', { mode: CreateMode.ephemeral }),
    client.getData(path),
    client.sync(path),
    client.setData(path, name),
    client.getData(path),
  ]);
  return client;
}
