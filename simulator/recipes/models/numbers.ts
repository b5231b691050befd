/**
 * The promises of the counter and the ID generators.
 *
 * - `each-update-counts-once`: the counter is the number of increments, whichever of those with an unknown outcome applied.
 * - `compare-and-set-sees-the-current-value`: it is not false if the counter has the expected value throughout.
 * - `ids-are-unique`.
 * - `ids-increase` for one generator, unless it is released or its clock goes back by more than a minute.
 *
 * A counter or a sequence makes no promise once a client has warned that its node may be a container.
 */
import { Counter } from '#21-distributed-lock/counter.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { MAX_WORKERS } from '#22-distributed-id/snowflake.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import {
  type Call,
  describeCall,
  ensure,
  type History,
  LONG_TIMEOUT,
  type RecipeModel,
  type RecipeProcess,
} from '#simulator/recipes/recipe-process.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';

const PATH = '/orders';
/** Barely more than there are processes, so that each is reused often. */
const FREE_WORKER_IDS = 4;
const MAX_CLOCK_STEP_MS = 60_000;

/** Every update adds 1, so a value names the update that wrote it. */
export function counterModel(history: History, shared: SeededRandom): RecipeModel {
  const locks = new LocksBelow(shared);
  const writtenBy = ({ operation, input, result }: Call): number =>
    Number(operation === 'add' ? (result ?? 0) : result ? Number(input) + 1 : 0);
  let highest = 0;
  return {
    start: (process) => {
      const counter = new Counter(process.client, PATH);
      return locks.around(process, async () => {
        const expected = highest;
        const call = await (process.random.withProbability(1 / 2)
          ? process.call('add', 1, (limits) => counter.add(1, limits))
          : process.call('compareAndSet', expected, (limits) => counter.compareAndSet(expected, expected + 1, limits)));
        highest = Math.max(highest, writtenBy(call));
      });
    },
    check: async (client) => {
      if (locks.hasCausedWarning) return;
      const calls = history.of('add', 'compareAndSet');
      const updates = calls.filter((call) => writtenBy(call) > 0);
      const unknown = calls.filter(({ outcome }) => outcome === 'unknown').length;
      const value = await new Counter(client, PATH).add(0);
      const isRight = new Set(updates.map(writtenBy)).size === updates.length && highest <= value;
      const details = `the counter is ${value} after ${updates.length} updates and ${unknown} unknown outcomes`;
      ensure('each-update-counts-once', isRight && value <= updates.length + unknown, details);
      for (const call of calls.filter(({ result }) => result === false)) {
        const next = updates.find((update) => writtenBy(update) === Number(call.input) + 1);
        const hadChanged = next ? next.start < call.end : value > Number(call.input);
        ensure('compare-and-set-sees-the-current-value', hadChanged, `${describeCall(call)} was false`);
      }
    },
  };
}

export function sequenceModel(history: History, shared: SeededRandom): RecipeModel {
  const locks = new LocksBelow(shared);
  return {
    start: (process) => {
      const sequence = new Sequence(process.client, PATH, { blockSize: 3 });
      let last = 0;
      return locks.around(process, async () => {
        const { result } = await process.call('next', '', (limits) => sequence.next(limits));
        if (result === undefined) return;
        ensure('ids-increase', result > last || locks.hasCausedWarning, `${process.name} got ${result} after ${last}`);
        last = result;
      });
    },
    check: async (client) => {
      if (!locks.hasCausedWarning) ensureUniqueIds(history, await new Sequence(client, PATH).next());
    },
  };
}

export function snowflakeModel(history: History, shared: SeededRandom): RecipeModel {
  // Only clocks that stay close make two owners of a worker ID meet at the same millisecond.
  const maxStepMs = shared.pick([1000, MAX_CLOCK_STEP_MS]);
  return {
    setUp: async (client) => {
      const taken = Array.from({ length: MAX_WORKERS - FREE_WORKER_IDS }, (_, number) => `${PATH}/workers/${number}`);
      const paths = [PATH, `${PATH}/workers`, ...taken];
      await client.multi(paths.map((path) => ({ op: 'create' as const, path })));
    },
    start: (process) => {
      const { random } = process;
      const ids = new SnowflakeIds(process.client, PATH);
      let [last, setBackMs] = [0n, 0];
      return async () => {
        if (random.withProbability(1 / 10)) {
          const byMs = random.integer(2 * maxStepMs) - maxStepMs;
          history.record(process, `has its clock stepped by ${byMs} ms`);
          process.machine.jumpWallClock(byMs);
          setBackMs += Math.max(0, -byMs);
        }
        if (random.withProbability(1 / 10)) {
          const { outcome } = await process.call('release', '', (limits) => ids.release(limits));
          // A release that continues in the background can take effect at any time.
          [last, setBackMs] = [0n, outcome === 'ok' ? 0 : Number.POSITIVE_INFINITY];
        }
        const { result } = await process.call('next', '', (limits) => ids.next(limits));
        if (result === undefined) return;
        ensure(
          'ids-increase',
          result > last || setBackMs > MAX_CLOCK_STEP_MS,
          `${process.name} got ${result} after ${last}`,
        );
        last = result;
      };
    },
    check: async (client) => ensureUniqueIds(history, await new SnowflakeIds(client, PATH).next()),
  };
}

function ensureUniqueIds(history: History, finalId: number | bigint): void {
  const ids = history
    .of<number | bigint>('next')
    .flatMap(({ result }) => result ?? [])
    .concat(finalId);
  const repeated = ids.find((id, index) => ids.indexOf(id) < index);
  ensure('ids-are-unique', repeated === undefined, `two calls got the ID ${repeated}`);
}

/** Locks below the recipe's node, which create that node as a container if they come first. */
class LocksBelow {
  private readonly isUsed: boolean;
  private readonly machines = new Set<SimulatedMachine>();

  constructor(shared: SeededRandom) {
    // The other runs check the promises whatever is logged.
    this.isUsed = shared.withProbability(1 / 4);
  }

  get hasCausedWarning(): boolean {
    const entries = [...this.machines].flatMap(({ logEntries }) => logEntries);
    return entries.some(({ message }) => message.startsWith(`${PATH} may be a container`));
  }

  /** Lets some processes take their first step under a lock. */
  around(process: RecipeProcess, step: () => Promise<void>): () => Promise<void> {
    if (!this.isUsed) return step;
    this.machines.add(process.machine);
    let needsLock = process.random.withProbability(1 / 2);
    return async () => {
      if (!needsLock) return step();
      needsLock = false;
      const mutex = new Mutex(process.client, `${PATH}/${process.name}`);
      const { result: lock } = await process.call('acquire', '', (limits) => mutex.acquire(limits), LONG_TIMEOUT);
      await step();
      await lock?.release();
    };
  }
}
