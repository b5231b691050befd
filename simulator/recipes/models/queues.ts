/**
 * The promises of the queue and of `protectedCreate`.
 *
 * - `written-exactly-once`: a call that succeeds adds one node, one with the outcome `notDone` none, and any other at most one.
 * - `a-done-item-stays-done`: no later `take` returns it.
 * - `the-queue-is-bounded` by `maxItems`.
 * - `waiters-make-progress`: `take` waits only while the queue is empty, and `put` only while it is full.
 * - `no-item-stays-hidden` behind the claim of a call that has ended.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { Queue, type QueueItem } from '#21-distributed-lock/queue.js';
import {
  type Call,
  describeCall,
  ensure,
  type History,
  type RecipeModel,
  type RecipeProcess,
} from '#simulator/recipes/recipe-process.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const PATH = '/jobs';
const MAX_ITEMS = 3;
const TAKE_TIMEOUT = { timeoutMs: 200 };

export function queueModel(history: History, random: SeededRandom): RecipeModel {
  const options = random.pick([{}, {}, { maxItems: MAX_ITEMS }]);
  let count = 0;
  const produce = async (process: RecipeProcess, queue: Queue): Promise<void> => {
    const job = `job ${++count}`;
    await process.call('put', job, (limits) => queue.put(job, limits));
    if (!('maxItems' in options)) return;
    const { result: size = 0 } = await process.call('size', '', (limits) => queue.size(limits));
    ensure('the-queue-is-bounded', size <= MAX_ITEMS, `the queue has ${size} items`);
  };
  return {
    start: (process) => {
      const queue = new Queue(process.client, PATH, options);
      return () => (process.random.withProbability(1 / 2) ? produce(process, queue) : consume(process, queue));
    },
    mayWait: async ({ operation }, client) => {
      const size = await new Queue(client, PATH).size();
      return operation === 'take' ? size === 0 : operation === 'put' && 'maxItems' in options && size >= MAX_ITEMS;
    },
    check: async (client) => {
      const queue = new Queue(client, PATH);
      const takes = history.of<QueueItem>('take');
      const left: QueueItem[] = [];
      for (let item = await queue.tryTake(); item; item = await queue.tryTake()) left.push(item);
      ensure(
        'no-item-stays-hidden',
        left.length === (await queue.size()),
        'an item still has the claim of a call that has ended',
      );
      const items = [...takes.flatMap(({ result }) => result ?? []), ...left];
      for (const put of history.of('put'))
        ensureOnce(put, new Set(items.filter(({ data }) => String(data) === put.input).map(({ path }) => path)).size);
      for (const done of history.of('done').filter(({ result }) => result === true)) {
        const later = [...takes.flatMap(({ start, result }) => (start > done.end && result) || []), ...left];
        const isBack = later.some(({ data }) => String(data) === done.input);
        ensure('a-done-item-stays-done', !isBack, `the item of ${describeCall(done)} was taken again`);
      }
    },
  };
}

async function consume(process: RecipeProcess, queue: Queue): Promise<void> {
  // Only the first process may wait for long, so that another can add an item.
  const { result: item } = await process.call('take', '', (limits) =>
    queue.take(process.isFirst ? limits : TAKE_TIMEOUT),
  );
  if (!item) return;
  await process.pause();
  const falseIfClaimIsLost = (error: unknown): false => {
    if (hasErrorCode(error, ErrorCode.SessionExpired) || hasErrorCode(error, ErrorCode.NoNode)) return false;
    throw error;
  };
  if (process.random.withProbability(3 / 4))
    await process.call('done', String(item.data), (limits) => item.done(limits).then(() => true, falseIfClaimIsLost));
  await process.call('release', '', (limits) => item.release(limits));
}

export function protectedCreateModel(history: History): RecipeModel {
  let count = 0;
  return {
    setUp: (client) => client.create(PATH),
    start: (process) => () => {
      const name = `job${++count}-`;
      return process.call('protectedCreate', name, (limits) =>
        protectedCreate(process.client, `${PATH}/${name}`, '', { mode: CreateMode.persistentSequential, ...limits }),
      );
    },
    check: async (client) => {
      const { children } = await client.getChildren(PATH);
      for (const call of history.of('protectedCreate')) {
        const { length } = children.filter((child) => child.includes(String(call.input)));
        // A client that lives on deletes the node of a call that has failed.
        const outcome = call.outcome === 'ok' ? 'ok' : call.process.isAlive ? 'notDone' : 'unknown';
        ensureOnce({ ...call, outcome }, length);
      }
    },
  };
}

function ensureOnce(call: Call, nodes: number): void {
  const allowed = { ok: [1], notDone: [0], unknown: [0, 1] }[call.outcome];
  ensure(
    'written-exactly-once',
    allowed.includes(nodes),
    `${describeCall(call)}, ${call.outcome}, left ${nodes} nodes`,
  );
}
