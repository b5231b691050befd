/**
 * A request workload: shops forward sellers' balance queries to the workers, each shop through its own balancer. The
 * load is identical for every strategy.
 */

import type { Balancer } from '#23-load-balancing/balancer.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import type { Simulation } from '#simulator/world/simulation.js';

/** A request takes 5 to 15 ms, so a worker handles about 100 per second. */
const SERVICE_TIME_MS = [5, 15] as const;
/** The one-way latency between a shop and a worker. */
const NETWORK_LATENCY_MS = 1;
/** A shop's request timeout. */
export const TIMEOUT_MS = 1000;
/** The shops send 150 requests per second in total. */
const MEAN_INTERARRIVAL_MS = 1000 / 150;
const SELLERS = 1000;

export type Shop = Pick<Balancer, 'call'>;

/** A server that handles one request at a time, in FIFO order. */
export class Worker {
  /** The number of unanswered requests. */
  queueLength = 0;
  /** The number of requests so far. */
  received = 0;
  private readonly machine: SimulatedMachine;
  private readonly random: SeededRandom;
  private readonly slowdown: number;
  private freeAtMs = 0;

  /** @param slowdown the factor by which its service time is multiplied */
  constructor(machine: SimulatedMachine, random: SeededRandom, slowdown = 1) {
    this.machine = machine;
    this.random = random;
    this.slowdown = slowdown;
  }

  handleRequest(): Promise<void> {
    const { clock } = this.machine.world;
    this.received++;
    this.queueLength++;
    const nowMs = clock.monotonicMs();
    this.freeAtMs = Math.max(nowMs, this.freeAtMs) + this.slowdown * this.random.betweenMs(SERVICE_TIME_MS);
    return new Promise((resolve) => {
      // Use the worker's own clock, so that a crashed worker never replies.
      clock.schedule(this.freeAtMs - nowMs, () => {
        this.queueLength--;
        resolve();
      });
    });
  }
}

/** The results of a workload run. */
export class RequestStats {
  /** The latency of each successful request. */
  readonly latenciesMs: number[] = [];
  failed = 0;

  get total(): number {
    return this.latenciesMs.length + this.failed;
  }

  /** The 99th percentile latency. A failed request counts as slower than any successful one. */
  get p99LatencyMs(): number {
    const sorted = [...this.latenciesMs].sort((a, b) => a - b);
    return sorted[Math.floor(0.99 * this.total)] ?? TIMEOUT_MS;
  }
}

/**
 * Sends requests from the shops for `durationMs`.
 * @param workers keyed by address
 * @returns the results, once every request has succeeded or failed
 */
export async function runWorkload(
  simulation: Simulation,
  shops: readonly Shop[],
  workers: ReadonlyMap<string, Worker>,
  durationMs: number,
): Promise<RequestStats> {
  const stats = new RequestStats();
  const sleep = (ms: number) => new Promise<void>((resolve) => void simulation.schedule(ms, resolve));
  const random = simulation.random.fork('questions');
  const endMs = simulation.nowMs + durationMs;

  async function sendRequest(shop: Shop): Promise<void> {
    const startMs = simulation.nowMs;
    const key = `seller ${random.integer(SELLERS)}`;
    const succeeded = await shop.call(({ address }) => callWorker(address), { key }).catch(() => false);
    if (succeeded) stats.latenciesMs.push(simulation.nowMs - startMs);
    else stats.failed++;
  }

  function callWorker(address: string): Promise<true> {
    return new Promise((resolve, reject) => {
      const timer = simulation.schedule(TIMEOUT_MS, () => reject(new Error(`the request to ${address} timed out`)));
      void sleep(NETWORK_LATENCY_MS)
        .then(() => workers.get(address)?.handleRequest())
        .then(() => sleep(NETWORK_LATENCY_MS))
        .then(() => {
          timer.cancel();
          resolve(true);
        });
    });
  }

  const requests: Promise<void>[] = [];
  const generateLoad = async (shop: Shop): Promise<void> => {
    for (;;) {
      await sleep(random.betweenMs([0, 2 * MEAN_INTERARRIVAL_MS * shops.length]));
      if (simulation.nowMs >= endMs) return;
      requests.push(sendRequest(shop));
    }
  };
  await Promise.all(shops.map(generateLoad));
  await Promise.all(requests);
  return stats;
}
