/**
 * Sellers want to know their balance, and each of the workers can tell. Shops pass the questions on, each by a balancer of its
 * own: the same load for every strategy.
 */

import type { Balancer } from '#23-load-balancing/balancer.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import type { Simulation } from '#simulator/world/simulation.js';

/** A question takes 5 to 15 ms, so a worker manages about a hundred a second. */
const WORK_MS = [5, 15] as const;
/** The way to a worker, and the way back. */
const WAY_MS = 1;
/** A shop has waited long enough then. */
export const TIMEOUT_MS = 1000;
/** All shops together ask 150 times a second. */
const PAUSE_MS = 1000 / 150;
const SELLERS = 1000;

export type Shop = Pick<Balancer, 'call'>;

/** Answers one question after the other. */
export class Worker {
  /** Questions that it has not answered yet. */
  waiting = 0;
  private readonly machine: SimulatedMachine;
  private readonly random: SeededRandom;
  private readonly slowness: number;
  private freeAtMs = 0;

  /** @param slowness how many times as long it takes as the others */
  constructor(machine: SimulatedMachine, random: SeededRandom, slowness = 1) {
    this.machine = machine;
    this.random = random;
    this.slowness = slowness;
  }

  answer(): Promise<void> {
    const { clock } = this.machine.world;
    this.waiting++;
    const nowMs = clock.monotonicMs();
    this.freeAtMs = Math.max(nowMs, this.freeAtMs) + this.slowness * this.random.betweenMs(WORK_MS);
    return new Promise((resolve) => {
      // By the worker's own clock: when the machine has crashed, nobody answers.
      clock.schedule(this.freeAtMs - nowMs, () => {
        this.waiting--;
        resolve();
      });
    });
  }
}

/** What became of the questions. */
export class Answers {
  /** How long each took that was answered. */
  readonly tookMs: number[] = [];
  failed = 0;

  get asked(): number {
    return this.tookMs.length + this.failed;
  }

  /** The slowest of a hundred takes longer than this; a question without an answer is slower than all others. */
  get slowestOf100Ms(): number {
    const sorted = [...this.tookMs].sort((one, other) => one - other);
    return sorted[Math.floor(0.99 * this.asked)] ?? TIMEOUT_MS;
  }
}

/**
 * Lets shops ask for a while.
 * @param workers by their addresses
 * @returns once each question has its answer, or none will come
 */
export async function askAll(
  simulation: Simulation,
  shops: readonly Shop[],
  workers: ReadonlyMap<string, Worker>,
  durationMs: number,
): Promise<Answers> {
  const answers = new Answers();
  const pause = (ms: number) => new Promise<void>((resolve) => void simulation.schedule(ms, resolve));
  const random = simulation.random.fork('questions');
  const endMs = simulation.nowMs + durationMs;

  async function ask(shop: Shop): Promise<void> {
    const startMs = simulation.nowMs;
    const key = `seller ${random.integer(SELLERS)}`;
    const isAnswered = await shop.call(({ address }) => answered(address), { key }).catch(() => false);
    if (isAnswered) answers.tookMs.push(simulation.nowMs - startMs);
    else answers.failed++;
  }

  function answered(address: string): Promise<true> {
    return new Promise((resolve, reject) => {
      const timer = simulation.schedule(TIMEOUT_MS, () => reject(new Error(`no answer from ${address}`)));
      void pause(WAY_MS)
        .then(() => workers.get(address)?.answer())
        .then(() => pause(WAY_MS))
        .then(() => {
          timer.cancel();
          resolve(true);
        });
    });
  }

  const asked: Promise<void>[] = [];
  const askOften = async (shop: Shop): Promise<void> => {
    for (;;) {
      await pause(random.betweenMs([0, 2 * PAUSE_MS * shops.length]));
      if (simulation.nowMs >= endMs) return;
      asked.push(ask(shop));
    }
  };
  await Promise.all(shops.map(askOften));
  await Promise.all(asked);
  return answers;
}
