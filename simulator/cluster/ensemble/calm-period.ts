/**
 * The end of a run, without any fault. Elections and retries repair many bugs, so a run with faults cannot tell that a
 * server needs them all the time.
 *
 * - `a-healthy-ensemble-is-stable`: no role ends, and on every server a client's requests succeed and its session lasts.
 * - `silent-sessions-expire`, within a few ticks of their timeout, and lose their connection.
 * - `sessions-last-for-their-timeout`: the one that was negotiated last.
 */
import { hex, type SessionId } from '#06-network-protocol/ids.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Violation } from '#simulator/checkers/zab-checker.js';
import type { SimulatedEnsemble, SimulatedMember, ZooKeeper } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const SESSION_TIMEOUT_MS = 4000;
const LONG_TIMEOUT_MS = 10_000;
/** Covers the rounding to a tick, a late report from a learner, and a slow disk. */
const EXPIRY_DELAY_MS = 3000;
const STABLE = 'a-healthy-ensemble-is-stable';

/** @param zoo all its running servers are serving, and no fault is pending */
export async function checkCalmPeriod(zoo: SimulatedEnsemble): Promise<Violation | null> {
  const { simulation } = zoo;
  const startMs = simulation.nowMs;
  const servers = zoo.members.filter(({ process }) => process !== null);
  const clients = await zoo
    .settle(Promise.all(servers.map(({ id }) => visitServer(zoo, Number(id)))))
    .catch((error: Error) => error);
  if (clients instanceof Error) return { invariant: STABLE, details: `a client failed: ${clients.message}` };
  const victim = simulation.random.integer(servers.length);
  simulation.machine(`visitor${servers[victim]?.id}`).freeze(LONG_TIMEOUT_MS);
  const movedId = await zoo.settle(moveSession(zoo, servers)).catch((error: Error) => error);
  if (movedId instanceof Error) return { invariant: STABLE, details: `a session could not move: ${movedId.message}` };
  await simulation.runFor(SESSION_TIMEOUT_MS + EXPIRY_DELAY_MS);
  if (!servers[0]?.database?.sessionTimeoutsMs.has(movedId))
    return { invariant: 'sessions-last-for-their-timeout', details: `session 0x${hex(movedId)} has expired` };
  for (const [index, { id, database, server, events }] of servers.entries()) {
    const { sessionId } = clients[index] as ZooKeeper;
    const session = `session 0x${hex(sessionId)} on server ${id}`;
    if (events.some(({ atMs }) => atMs > startMs)) return { invariant: STABLE, details: `server ${id} lost its role` };
    const isOpen = database?.sessionTimeoutsMs.has(sessionId);
    const isConnected = server?.cnxns.connections.some((cnxn) => cnxn.session?.id === sessionId);
    if (index === victim && (isOpen || isConnected))
      return { invariant: 'silent-sessions-expire', details: `${session} is still open or connected` };
    if (index !== victim && !isOpen) return { invariant: STABLE, details: `${session} has expired` };
  }
  return null;
}

/** Opens a session, resumes it on a random server with a longer timeout, and falls silent. */
async function moveSession(zoo: SimulatedEnsemble, servers: readonly SimulatedMember[]): Promise<SessionId> {
  const { simulation } = zoo;
  const pickServer = (): number => Number(servers[simulation.random.integer(servers.length)]?.id);
  const { sessionId: id, sessionPassword: password } = await visitServer(zoo, pickServer(), 'leaver');
  simulation.machine('leaver').kill();
  await zoo.connect('heir', { to: pickServer(), session: { id, password }, sessionTimeoutMs: LONG_TIMEOUT_MS });
  simulation.machine('heir').kill();
  return id;
}

/** Opens a session, pipelines requests, and leaves an ephemeral node, which only a global session can own. */
async function visitServer(zoo: SimulatedEnsemble, id: number, name = `visitor${id}`): Promise<ZooKeeper> {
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
