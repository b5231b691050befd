/**
 * The promises of the counter and the ID generators.
 *
 * - `each-update-counts-once`: the counter is the number of increments, whichever of those with an unknown outcome applied.
 * - `compare-and-set-sees-the-current-value`: it is not false if the counter has the expected value throughout.
 * - `ids-are-unique`.
 * - `ids-increase` for one generator, unless it is released or its clock goes back by more than a minute.
 *
 * These hold even if a lock has created the node of the counter or the sequence as a container.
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
  NO_LIMITS,
  type RecipeModel,
  type RecipeProcess,
} from '#simulator/recipes/recipe-process.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const PATH = '/orders';
/** Barely more than there are processes, so that each is reused often. */
const FREE_WORKER_IDS = 4;
const MAX_CLOCK_STEP_MS = 60_000;

/** Every update adds 1, so a value names the update that wrote it. */
export function counterModel(history: History, shared: SeededRandom): RecipeModel {
  const around = sometimesUnderLock(shared);
  const writtenBy = ({ operation, input, result }: Call): number =>
    Number(operation === 'add' ? (result ?? 0) : result ? Number(input) + 1 : 0);
  let highest = 0;
  return {
    start: (process) => {
      const counter = new Counter(process.client, PATH);
      return around(process, async () => {
        const expected = highest;
        const call = await (process.random.withProbability(1 / 2)
          ? process.call('add', 1, (limits) => counter.add(1, limits))
          : process.call('compareAndSet', expected, (limits) => counter.compareAndSet(expected, expected + 1, limits)));
        highest = Math.max(highest, writtenBy(call));
      });
    },
    check: async (client) => {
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
  const around = sometimesUnderLock(shared);
  return {
    start: (process) => {
      const sequence = new Sequence(process.client, PATH, { blockSize: 3 });
      let last = 0;
      return around(process, async () => {
        const { result } = await process.call('next', '', (limits) => sequence.next(limits));
        if (result === undefined) return;
        ensure('ids-increase', result > last, `${process.name} got ${result} after ${last}`);
        last = result;
      });
    },
    check: async (client) => ensureUniqueIds(history, await new Sequence(client, PATH).next()),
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

type Step = () => Promise<void>;

/** In half of the runs, each process takes its first step under a lock whose directory is the recipe's node. */
function sometimesUnderLock(shared: SeededRandom): (process: RecipeProcess, step: Step) => Step {
  const isUsed = shared.withProbability(1 / 2);
  return (process, step) => {
    let needsLock = isUsed;
    return async () => {
      if (!needsLock) return step();
      needsLock = false;
      const mutex = new Mutex(process.client, PATH);
      const { result: lock } = await process.call('acquire', '', (limits) => mutex.acquire(limits), NO_LIMITS);
      await step();
      await lock?.release();
    };
  };
}
