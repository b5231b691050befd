/** Programs that go on with their work while the servers of a simulated ensemble fail, and connections break all the time. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ConnectError } from '#10-client-cnxn/client-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { isCode } from '#13-curator/retry-loop.js';
import { EnsembleFaults } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { makeEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const TICK_MS = 500;
const BREAK_EVERY_MS = 700;
/** So long they work on when all is well again. */
const AFTERWARDS_MS = 10_000;
/** Each write then takes a few hundred milliseconds, so the same amount of work needs more time. */
const AFTERWARDS_WITH_SLOW_DISKS_MS = 60_000;

export interface Programs {
  readonly names: readonly string[];
  readonly sessionTimeoutMs: number;
  /** What one does over and over, until its session is lost; then it begins anew with another client. */
  readonly work: (client: ZooKeeper, name: string) => Promise<void>;
}

/** @returns the ensemble, when all have ended */
export async function throughFaults(
  seed: number,
  { names, sessionTimeoutMs, work }: Programs,
): Promise<SimulatedEnsemble> {
  const server = { tickTimeMs: TICK_MS, maxSessionTimeoutMs: sessionTimeoutMs };
  const zoo = new SimulatedEnsemble({ seed, server });
  const { simulation } = zoo;
  const plan = makeEnsemblePlan(seed, { participants: 3, observers: 0 });
  const faults = new EnsembleFaults(zoo, plan.disks, names, () => false);
  await zoo.settle(zoo.startAll());
  for (const fault of plan.faults) simulation.schedule(fault.atMs, () => faults.strike(fault));
  for (let atMs = BREAK_EVERY_MS; atMs < plan.lastsMs; atMs += BREAK_EVERY_MS) {
    const name = names[simulation.random.integer(names.length)] as string;
    simulation.schedule(atMs, () => {
      for (const { machine } of zoo.members) simulation.network.breakConnections(name, machine.name);
    });
  }
  let isOver = false;
  const clients = new Set<ZooKeeper>();
  const run = async (name: string): Promise<void> => {
    while (!isOver) {
      const client = await zoo.connect(name, { sessionTimeoutMs }).catch(unlessGone);
      if (!client) continue;
      clients.add(client);
      while (!isOver && client.status !== 'lost') await work(client, name).catch(unlessGone);
      await client.close();
    }
  };
  const done = Promise.all(names.map(run));
  await simulation.runFor(plan.lastsMs);
  faults.mendAll();
  await simulation.runFor(plan.disks === 'slow' ? AFTERWARDS_WITH_SLOW_DISKS_MS : AFTERWARDS_MS);
  isOver = true;
  await simulation.runFor(AFTERWARDS_MS);
  // Who still waits does so for somebody who has ended.
  for (const client of clients) void client.close();
  await zoo.settle(done);
  return zoo;
}

function unlessGone(error: unknown): null {
  if (error instanceof ConnectError || isCode(error, ErrorCode.SessionExpired)) return null;
  if (isCode(error, ErrorCode.ConnectionLoss) || isCode(error, ErrorCode.RequestTimeout)) return null;
  throw error;
}
