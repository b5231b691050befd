/**
 * How servers are measured against each other, in `npm run bench` and in the labs. Each rule removes one kind of bias:
 *
 * - A round starts new processes. One that is lucky in its compiled code or its memory layout stays lucky while it runs.
 * - The order is reversed from one round to the next, so no server gains from its position.
 * - Within a round, the servers take several short turns, because the machine's speed changes within seconds.
 * - A JVM warms up until its JIT compiler has finished, however long that takes on this machine.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { compilerSecondsOf, cpuSecondsOf } from '#tests/processes/process-stat.node.js';
import { isCompiling } from './load/load-plan.js';

/** How often each server runs a load within a round. An even number balances the order. */
export const TURNS = 4;

/** Processes are idle when they use less than this fraction of a core over one polling interval. */
const IDLE_CORES = 0.1;
const IDLE_POLL_INTERVAL_MS = 40;
const IDLE_TIMEOUT_MS = 5_000;

/**
 * Measures one item at a time: in order if `round` is odd, and in reverse if it is even.
 * @returns the results in the order of `items`
 */
export async function inBalancedOrder<Item, Result>(
  round: number,
  items: readonly Item[],
  measure: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const arrange = <T>(list: readonly T[]): T[] => (round % 2 === 1 ? [...list] : [...list].reverse());
  const results: Result[] = [];
  for (const item of arrange(items)) results.push(await measure(item));
  return arrange(results);
}

/**
 * @param firstRound the number of the first round, which decides the order in it
 * @returns for each round, the results in the order of `items`
 */
export async function repeatRounds<Item, Result>(
  count: number,
  items: readonly Item[],
  measure: (item: Item, round: number) => Promise<Result>,
  firstRound = 1,
): Promise<Result[][]> {
  const rounds: Result[][] = [];
  for (let round = firstRound; round < firstRound + count; round++) {
    rounds.push(await inBalancedOrder(round, items, (item) => measure(item, round)));
  }
  return rounds;
}

/**
 * Runs each load once, and then repeats those that kept the JIT compiler of a JVM busy. On a system that does not show
 * the compiler's threads, all loads repeat until the limit.
 * @param limitMs no repetition begins after this time. Use 0 for Node.js, whose compiler needs only a second or two.
 */
export async function warmUp<Load>(
  pids: readonly number[],
  loads: readonly Load[],
  run: (load: Load) => Promise<unknown>,
  limitMs: number,
): Promise<void> {
  const endMs = performance.now() + limitMs;
  const read = (): [number, number] => [compilerSecondsOf(pids) ?? Number.NaN, cpuSecondsOf(pids) ?? Number.NaN];
  const queue = [...loads];
  for (const [index, load] of queue.entries()) {
    if (index >= loads.length && performance.now() >= endMs) return;
    const [compilerBefore, totalBefore] = read();
    await run(load);
    const [compiler, total] = read();
    if (Number.isNaN(total) || isCompiling(compiler - compilerBefore, total - totalBefore)) queue.push(load);
  }
}

/** Waits for leftover work, such as a snapshot or garbage collection, so that it does not slow down the next run. */
export async function waitUntilIdle(pids: readonly number[]): Promise<void> {
  const endMs = performance.now() + IDLE_TIMEOUT_MS;
  const totalCpuSeconds = (): number => cpuSecondsOf(pids) ?? 0;
  for (let before = totalCpuSeconds(); performance.now() < endMs;) {
    await sleep(IDLE_POLL_INTERVAL_MS);
    const now = totalCpuSeconds();
    if ((now - before) / (IDLE_POLL_INTERVAL_MS / 1000) < IDLE_CORES) return;
    before = now;
  }
}
