/** Tests that the search notices each broken promise, by replacing one method of the client or of a recipe. */
import { afterEach, expect, test, vi } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { SessionHandover } from '#10-client-cnxn/session/session-handover.js';
import { withSessionRenewal } from '#10-client-cnxn/session/session-renewal.js';
import { SessionSource } from '#10-client-cnxn/session/session-source.js';
import { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { CachedList } from '#13-curator/nodes/cached-list.js';
import { PersistentNode } from '#13-curator/nodes/persistent-node.js';
import { TreeCache } from '#13-curator/tree-cache.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { Counter } from '#21-distributed-lock/counter.js';
import { Participation } from '#21-distributed-lock/double-barrier.js';
import { LockNode } from '#21-distributed-lock/lock-internals.js';
import { QueueConsumer } from '#21-distributed-lock/queue/consumer.js';
import { QueueProducer } from '#21-distributed-lock/queue/producer.js';
import { QueueItem } from '#21-distributed-lock/queue/queue-item.js';
import { BarrierMember } from '#21-distributed-lock/support/barrier-member.js';
import type { Recipe } from '#21-distributed-lock/support/recipe.js';
import { IdBlockAllocator } from '#22-distributed-id/id-block-allocator.js';
import { createRecipePlan } from '#simulator/recipes/recipe-plan.js';
import { runRecipePlan } from '#simulator/recipes/recipe-run.js';

const MAX_SEEDS = 200;
const nothing = async () => {};
/** Reserves a block without looking at the high-water mark. */
async function reserveBlindly(this: { client: ZooKeeper; blocks: unknown[] }, min: number) {
  await this.client.sync().catch(nothing);
  this.blocks.splice(0, 1, { last: min - 1, end: min + 2 ** 30 });
  return true;
}
const sleepUntilAborted = (_name: string, _wakeup: unknown, signal: AbortSignal) =>
  new Promise((resolve) => signal.addEventListener('abort', resolve));
const { wait } = Barrier.prototype;
function forgetBarrierInEachSession(this: { recipe: Recipe }, limits: CallOptions) {
  const { client, path } = this.recipe;
  return withSessionRenewal(client, (session, signal) => wait.call(new Barrier(session, path), { signal }), limits);
}
const remainingMembers = Reflect.get(Participation.prototype, 'remainingMembers');
async function waitForLaterArrivals(this: { roundZxid: bigint }, ...args: unknown[]) {
  const members = await remainingMembers.apply(this, args);
  this.roundZxid = 2n ** 62n;
  return members;
}
async function createOnlyContainers(this: ZooKeeper, path: string) {
  await this.create(path, '', { mode: CreateMode.container, createParents: 'container' }).catch(nothing);
}
const { ensurePath } = ZooKeeper.prototype;
async function createNoPin(this: ZooKeeper, path: string, options: CallOptions) {
  if (!path.endsWith('/keep-parent')) await ensurePath.call(this, path, options);
}

afterEach(() => void vi.restoreAllMocks());

test.each([
  ['calls-complete', 'Barrier', Barrier, 'wait', () => new Promise(() => {})],
  ['calls-outlast-transient-errors', 'Barrier', SessionSource, 'isInterruption', () => false],
  ['waiters-make-progress', 'Mutex', LockNode, 'waitForPredecessor', sleepUntilAborted],
  ['waiters-make-progress', 'Barrier', Barrier, 'wait', forgetBarrierInEachSession],
  ['waiters-make-progress', 'DoubleBarrier', Participation, 'remainingMembers', waitForLaterArrivals],
  ['waiters-make-progress', 'Queue', QueueConsumer, 'mayMakeItemAvailable', () => false],
  ['ancestors-stay', 'Mutex', ZooKeeper, 'ensurePath', createOnlyContainers],
  ['locks-exclude', 'Semaphore', LockNode, 'waitUntilAcquired', async () => true],
  ['tokens-increase', 'Mutex', LockNode, 'token', () => 1n],
  ['inspection-is-current', 'LeaderElection', ZooKeeper, 'sync', nothing],
  ['no-contender-stays-behind', 'ReadWriteLock', LockNode, 'releaseInBackground', nothing],
  ['a-set-barrier-blocks', 'Barrier', ZooKeeper, 'sync', nothing],
  ['the-last-write-decides', 'Barrier', Barrier, 'set', nothing],
  ['enter-waits-for-all', 'DoubleBarrier', BarrierMember, 'activate', nothing],
  ['leave-waits-for-all', 'DoubleBarrier', Participation, 'remainingMembers', async () => []],
  ['each-update-counts-once', 'Counter', Counter, 'decode', () => 0],
  ['compare-and-set-sees-the-current-value', 'Counter', ZooKeeper, 'sync', nothing],
  ['ids-are-unique', 'SnowflakeIds', IdBlockAllocator, 'reserve', reserveBlindly],
  ['ids-are-unique', 'Sequence', ZooKeeper, 'ensurePath', createNoPin],
  ['ids-increase', 'Sequence', IdBlockAllocator, 'allocate', () => 1],
  ['written-exactly-once', 'Queue', SessionHandover, 'pendingFence', () => null],
  ['a-done-item-stays-done', 'Queue', QueueItem, 'deleteNodes', nothing],
  ['the-queue-is-bounded', 'Queue', QueueProducer, 'capacityOf', () => 1],
  ['no-item-stays-hidden', 'Queue', LockNode, 'release', nothing],
  ['open-nodes-exist', 'openPersistentNode', PersistentNode, 'restore', nothing],
  ['lists-converge', 'joinGroup', CachedList, 'recompute', nothing],
  ['dead-copies-throw', 'openDiscovery', TreeCache, 'throwIfStopped', () => {}],
] as const)('%s fails for a broken %s', async (invariant, recipe, { prototype }, method, replacement) => {
  const isGetter = Object.getOwnPropertyDescriptor(prototype, method)?.get !== undefined;
  const spy = vi.spyOn(prototype as never, method as never, (isGetter ? 'get' : undefined) as never);
  (spy as ReturnType<typeof vi.fn>).mockImplementation(replacement);
  for (let seed = 1; seed <= MAX_SEEDS; seed++) {
    const { violation } = await runRecipePlan(createRecipePlan(seed, recipe));
    if (violation?.invariant === invariant) return;
  }
  expect.fail(`none of ${MAX_SEEDS} seeds violated it`);
});
