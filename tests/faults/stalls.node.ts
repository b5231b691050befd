/** Faults in which a server or its disk stalls, and the checks that go with them. */
import { Buffer } from 'node:buffer';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { FaultContext } from '#tests/faults/fault-context.js';
import { SERVER_IDS } from '#tests/faults/faulty-ensemble.node.js';
import {
  LARGE_NODE_BYTES,
  RECOVERY_LIMIT_MS,
  SHORT_SESSION_TIMEOUT_MS,
  SHORT_STALL_MS,
  TICK_MS,
} from '#tests/faults/limits.js';
import { CLIENT_OPTIONS } from '#tests/faults/recorded-clients.node.js';
import { Violation, waitUntilResolved } from '#tests/faults/violation.node.js';

/** A client that this process starves for longer may miss its pings, and then its session is allowed to expire. */
const TOLERATED_DELAY_MS = SHORT_SESSION_TIMEOUT_MS / 4;
const QUICK_WRITES = 600;
const QUICK_WRITES_LIMIT_MS = 8000;
const MAX_LARGE_WRITES = 32;

/** Stalls a server's disk, and waits until the server is stuck in an fsync. */
export function stallFsync(context: FaultContext, id: number): Promise<void> {
  context.ensemble.stallFsync(id);
  return waitUntilStalled(context, id);
}

/**
 * Stalls the leader's disk during a series of quick sequential writes with no other load. That is when an fsync on the event
 * loop is most tempting. The stall hits the first such fsync or, if there is none, the write that follows the series.
 */
export async function stallLeaderFsyncAfterQuickWrites(context: FaultContext): Promise<void> {
  const { ensemble, clients, workload, follower, leader } = context;
  workload.suspend();
  const writer = await clients.connect('writer', [follower], { sessionTimeoutMs: RECOVERY_LIMIT_MS });
  ensemble.stallNextBlockingFsync(leader);
  const write = async (): Promise<void> => {
    const endMs = performance.now() + QUICK_WRITES_LIMIT_MS;
    for (let i = 0; i < QUICK_WRITES && performance.now() < endMs && !ensemble.hasStalled(leader); i++) {
      await writer.setData('/', String(i)).catch(() => {});
    }
    if (!ensemble.hasStalled(leader)) ensemble.stallFsync(leader);
    await writer.close();
  };
  // If the round has failed meanwhile, the marker's directory is gone.
  write().catch(() => {});
  await waitUntilStalled(context, leader);
  workload.resume();
}

/**
 * Holds a fault for longer than a session timeout but less than `syncLimit`. Sessions on the other servers must survive.
 * @param stall starts the fault on the server `faulty`
 */
export async function expectSessionsToSurvive(
  context: FaultContext,
  faulty: number,
  stall: () => Promise<void>,
): Promise<void> {
  const delay = monitorEventLoopDelay();
  delay.enable();
  const holders = await Promise.all(SERVER_IDS.filter((id) => id !== faulty).map((id) => holdLock(context, id)));
  await stall();
  await sleep(SHORT_STALL_MS);
  await context.heal();
  // The leader expires sessions on tick boundaries.
  await sleep(2 * TICK_MS);
  const survived = await Promise.all(holders.map(isSessionAlive));
  delay.disable();
  for (const holder of holders) void holder.close();
  const lost = survived.filter((isAlive) => !isAlive).length;
  if (lost === 0) return;
  const delayMs = Math.round(delay.max / 1e6);
  if (delayMs > TOLERATED_DELAY_MS) {
    context.inconclusive(`the machine starved the clients for ${delayMs} ms`);
    return;
  }
  const details = `${lost} of ${holders.length} sessions on healthy servers expired when server ${faulty} stalled`;
  throw new Violation('sessions-survive-a-short-stall', `${details} for ${SHORT_STALL_MS / 1000} s`);
}

/** Hangs a follower's disk under a load of large writes. The leader must stop counting the follower as synchronized. */
export async function hangFollowerDisk(context: FaultContext): Promise<void> {
  const { ensemble, leader, follower } = context;
  // Not recorded, to keep the large requests out of the history.
  const options = { ...CLIENT_OPTIONS, sessionTimeoutMs: RECOVERY_LIMIT_MS, requestTimeoutMs: RECOVERY_LIMIT_MS };
  const writer = await connect(ensemble.servers.connectStringOf(leader), options);
  try {
    const path = await writer.create('/large-', '', { mode: CreateMode.ephemeralSequential });
    await stallFsync(context, follower);
    for (let i = 0; i < MAX_LARGE_WRITES; i++) await writer.setData(path, Buffer.alloc(LARGE_NODE_BYTES, i));
    await waitUntilResolved('a-hung-follower-is-dropped', RECOVERY_LIMIT_MS, async () => {
      const synced = await ensemble.metric(leader, 'zk_synced_followers');
      if (synced === String(SERVER_IDS.length - 2)) return null;
      return `the disk of server ${follower} still hangs and leader ${leader} reports zk_synced_followers ${synced}`;
    });
  } finally {
    void writer.close();
  }
}

function waitUntilStalled({ ensemble }: FaultContext, id: number): Promise<void> {
  return waitUntilResolved('the-fault-takes-effect', RECOVERY_LIMIT_MS, () =>
    ensemble.hasStalled(id) ? null : `server ${id} has not called fsync`,
  );
}

async function holdLock({ clients }: FaultContext, id: number): Promise<ZooKeeper> {
  const options = { sessionTimeoutMs: SHORT_SESSION_TIMEOUT_MS, connectTimeoutMs: RECOVERY_LIMIT_MS };
  const client = await clients.connect(`holder${id}`, [id], options);
  // If the session is already lost, the check after the stall reports it.
  await client.create('/lock-', '', { mode: CreateMode.ephemeralSequential }).catch(() => {});
  return client;
}

/** Tests the session with a write, because only the leader knows for certain whether it has expired. */
async function isSessionAlive(client: ZooKeeper): Promise<boolean> {
  for (;;) {
    try {
      await client.setData('/', 'alive');
      return true;
    } catch (error) {
      if (hasErrorCode(error, ErrorCode.SessionExpired)) return false;
      if (!hasErrorCode(error, ErrorCode.ConnectionLoss)) throw error;
    }
  }
}
