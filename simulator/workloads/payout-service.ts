/** A simulated service with three workers and the shops that call it, used by the chapter's scenario and figures. */

import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { Balancer, BalancerOptions } from '#23-load-balancing/balancer.js';
import { openDiscovery } from '#23-load-balancing/service-discovery.js';
import { type RequestStats, runWorkload, Worker } from '#simulator/workloads/request-workload.js';
import type { Simulation } from '#simulator/world/simulation.js';

export const WORKERS = ['w1', 'w2', 'w3'];

/** The fault to inject into w3. */
export type WorkerFault = 'is healthy' | 'is five times as slow' | 'crashes';

export interface PayoutServiceOptions {
  readonly simulation: Simulation;
  /** Creates a client on the named machine. */
  readonly connect: (name: string) => Promise<ZooKeeper>;
  readonly shops: readonly string[];
  readonly options: BalancerOptions;
  readonly fault: WorkerFault;
  /** The weight that each worker publishes, by name. By default, workers publish no payload. */
  readonly weights?: Readonly<Record<string, number>> | undefined;
}

/**
 * Registers the workers and runs the shops' workload for `durationMs`. The fault starts together with the workload.
 * @param onStart called just before the first request
 */
export async function runPayoutService(
  { simulation, connect, shops: names, options, fault, weights }: PayoutServiceOptions,
  durationMs: number,
  onStart: (workers: ReadonlyMap<string, Worker>, shops: readonly Balancer[]) => void = () => {},
): Promise<RequestStats> {
  const open = (name: string) => openDiscovery(() => connect(name), '/services');
  const random = simulation.random.fork('workers');
  const workers = new Map<string, Worker>();
  for (const name of WORKERS) {
    const payload = weights ? { weight: weights[name] } : null;
    await (await open(name)).register({ name: 'payout', address: name, port: 8080, payload });
    const slowdown = name === 'w3' && fault === 'is five times as slow' ? 5 : 1;
    workers.set(name, new Worker(simulation.machine(name), random.fork(name), slowdown));
  }
  const shops = await Promise.all(names.map(async (name) => (await open(name)).find('payout', options)));
  if (fault === 'crashes') simulation.machine('w3').crash();
  onStart(workers, shops);
  return runWorkload(simulation, shops, workers, durationMs);
}
