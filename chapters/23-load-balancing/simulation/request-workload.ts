/**
 * Sellers want to know their balance, and each of the workers can tell. Shops pass the questions on, each by a balancer of its
 * own: the same load for every strategy.
 */

import type { Balancer } from '#23-load-balancing/balancer.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import type { Simulation } from '#simulator/world/simulation.js';

/** A question takes 5 to 15 ms, so a worker manages about a hundred a second. */
const SERVICE_TIME_MS = [5, 15] as const;
/** The way to a worker, and the way back. */
const NETWORK_LATENCY_MS = 1;
/** A shop has waited long enough then. */
export const TIMEOUT_MS = 1000;
/** All shops together ask 150 times a second. */
const MEAN_INTERARRIVAL_MS = 1000 / 150;
const SELLERS = 1000;

export type Shop = Pick<Balancer, 'call'>;

/** Answers one question after the other. */
export class Worker {
  /** Questions that it has not answered yet. */
  queueLength = 0;
  private readonly machine: SimulatedMachine;
  private readonly random: SeededRandom;
  private readonly slowdown: number;
  private freeAtMs = 0;

  /** @param slowdown how many times as long it takes as the others */
  constructor(machine: SimulatedMachine, random: SeededRandom, slowdown = 1) {
    this.machine = machine;
    this.random = random;
    this.slowdown = slowdown;
  }

  handleRequest(): Promise<void> {
    const { clock } = this.machine.world;
    this.queueLength++;
    const nowMs = clock.monotonicMs();
    this.freeAtMs = Math.max(nowMs, this.freeAtMs) + this.slowdown * this.random.betweenMs(SERVICE_TIME_MS);
    return new Promise((resolve) => {
      // By the worker's own clock: when the machine has crashed, nobody answers.
      clock.schedule(this.freeAtMs - nowMs, () => {
        this.queueLength--;
        resolve();
      });
    });
  }
}

/** What became of the questions. */
export class RequestStats {
  /** How long each took that was answered. */
  readonly latenciesMs: number[] = [];
  failed = 0;

  get total(): number {
    return this.latenciesMs.length + this.failed;
  }

  /** The slowest of a hundred takes longer than this; a question without an answer is slower than all others. */
  get p99LatencyMs(): number {
    const sorted = [...this.latenciesMs].sort((a, b) => a - b);
    return sorted[Math.floor(0.99 * this.total)] ?? TIMEOUT_MS;
  }
}

/**
 * Lets shops ask for a while.
 * @param workers by their addresses
 * @returns once each question has its answer, or none will come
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
      const timer = simulation.schedule(TIMEOUT_MS, () => reject(new Error(`no answer from ${address}`)));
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
