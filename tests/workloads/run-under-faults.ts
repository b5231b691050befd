/** Runs client workloads against a simulated ensemble while servers fail and connections break repeatedly. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ConnectError } from '#10-client-cnxn/client-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode } from '#13-curator/retries/retry-loop.js';
import { EnsembleFaultInjector } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const TICK_MS = 500;
const DISCONNECT_INTERVAL_MS = 700;
/** How long the clients keep working after all faults are healed. */
const RECOVERY_MS = 10_000;
/** On slow disks each write takes a few hundred milliseconds, so the same work needs more time. */
const SLOW_DISK_RECOVERY_MS = 60_000;

export interface ClientWorkload {
  readonly names: readonly string[];
  readonly sessionTimeoutMs: number;
  /** Whether each client replaces a lost session itself. Default: false. */
  readonly renewSession?: boolean;
  /** Called repeatedly. When the session is lost, the calls continue with a new client. */
  readonly work: (client: ZooKeeper, name: string) => Promise<void>;
}

/** @returns the ensemble, after all clients have finished */
export async function runUnderFaults(
  seed: number,
  { names, sessionTimeoutMs, renewSession = false, work }: ClientWorkload,
): Promise<SimulatedEnsemble> {
  const server = { tickTimeMs: TICK_MS, maxSessionTimeoutMs: sessionTimeoutMs };
  const zoo = new SimulatedEnsemble({ seed, server });
  const { simulation } = zoo;
  const plan = createEnsemblePlan(seed, { participants: 3, observers: 0 });
  const faults = new EnsembleFaultInjector(zoo, plan.disks, names, () => false);
  await zoo.settle(zoo.startAll());
  for (const fault of plan.faults) simulation.schedule(fault.atMs, () => faults.inject(fault));
  for (let atMs = DISCONNECT_INTERVAL_MS; atMs < plan.durationMs; atMs += DISCONNECT_INTERVAL_MS) {
    const name = names[simulation.random.integer(names.length)] as string;
    simulation.schedule(atMs, () => {
      for (const { machine } of zoo.members) simulation.network.breakConnections(name, machine.name);
    });
  }
  let isStopped = false;
  const clients = new Set<ZooKeeper>();
  const run = async (name: string): Promise<void> => {
    while (!isStopped) {
      const client = await zoo.connect(name, { sessionTimeoutMs, renewSession }).catch(ignoreConnectionErrors);
      if (!client) continue;
      clients.add(client);
      while (!isStopped && (renewSession || client.status !== 'lost'))
        await work(client, name).catch(ignoreConnectionErrors);
      await client.close();
    }
  };
  const done = Promise.all(names.map(run));
  await simulation.runFor(plan.durationMs);
  faults.healAll();
  await simulation.runFor(plan.disks === 'slow' ? SLOW_DISK_RECOVERY_MS : RECOVERY_MS);
  isStopped = true;
  await simulation.runFor(RECOVERY_MS);
  // Any client that is still blocked is waiting for one that has finished.
  for (const client of clients) void client.close();
  await zoo.settle(done);
  return zoo;
}

function ignoreConnectionErrors(error: unknown): null {
  if (error instanceof ConnectError || hasErrorCode(error, ErrorCode.SessionExpired)) return null;
  if (hasErrorCode(error, ErrorCode.ConnectionLoss) || hasErrorCode(error, ErrorCode.RequestTimeout)) return null;
  throw error;
}
