/**
 * The queue recipe: each item is claimed by one consumer and stays in the queue until that consumer completes it.
 *
 *     /jobs/entries/entry-100-0000000007   the item
 *     /jobs/taken/entry-100-0000000007     ephemeral: a consumer has claimed the item
 *
 * When a consumer crashes, its ephemeral nodes are deleted, so its unfinished items become available again.
 * Interoperates with kazoo's LockingQueue, and with Curator's DistributedQueue if that is given both paths.
 *
 * @apache curator.DistributedQueue
 */
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkOptions, type Data } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { QueueConsumer } from '#21-distributed-lock/queue/consumer.js';
import { buildEntry, entriesPath } from '#21-distributed-lock/queue/layout.js';
import { QueueProducer } from '#21-distributed-lock/queue/producer.js';
import type { QueueItem } from '#21-distributed-lock/queue/queue-item.js';
import { runWithDeadline, untilDeadline } from '#21-distributed-lock/support/deadline.js';
import { nullOnTimeout, Recipe } from '#21-distributed-lock/support/recipe.js';
import { FORMAT_OPTION, RECIPE_OPTIONS, type RecipeOptions } from '#21-distributed-lock/support/recipe-options.js';
import { integerInRange, type OptionSchema } from '#runtime/option-validation.js';

export type { QueueItem };

export interface QueueOptions extends RecipeOptions {
  /**
   * The encoding used by `put`: `kazoo` stores the data as is, and `curator` wraps it as DistributedQueue does. `take`
   * reads both. Default: `kazoo`.
   */
  readonly format?: 'kazoo' | 'curator';
  /**
   * `put` waits while the queue holds this many items, including claimed ones. The bound is exact if all producers set
   * this option. They coordinate through the version of the `entries` node, and need permission to write to it.
   *
   * Without the option, producers do not coordinate, and each one waits once it sees 10,000 items. That limit exists
   * because consumers list all items in one request, and the size of a reply is limited.
   */
  readonly maxItems?: number;
}

export interface PutOptions extends CallOptions {
  /** From 0 to 999. Items with a lower number are taken first. Not supported by the `curator` format. Default: 100. */
  readonly priority?: number;
}

const QUEUE_OPTIONS: OptionSchema<QueueOptions> = {
  format: FORMAT_OPTION,
  maxItems: integerInRange(1, 2 ** 31 - 1),
  ...RECIPE_OPTIONS,
};
const PUT_OPTIONS: OptionSchema<PutOptions> = { priority: integerInRange(0, 999), ...CALL_OPTIONS };

/**
 * A distributed work queue with at-least-once delivery. Items are ordered by priority, and then by insertion. With
 * concurrent consumers, the order within a priority is approximate.
 * @example
 * ```ts
 * const jobs = new Queue(client, '/jobs');
 * await jobs.put('resize 17');
 * for (;;) {
 *   await using job = await jobs.take(); // waits for an item
 *   await work(job.data, job.signal); // if this throws or the process crashes, the job is redelivered
 *   await job.done();
 * }
 * ```
 */
export class Queue {
  private readonly recipe: Recipe;
  private readonly format: 'kazoo' | 'curator';
  private readonly producer: QueueProducer;
  private readonly consumer: QueueConsumer;

  /**
   * @param path the root of the queue's nodes, created on demand
   * @throws {InvalidArgumentError} if `path` or an option is invalid
   */
  constructor(client: ZooKeeper, path: string, options: QueueOptions = {}) {
    checkOptions('the options of Queue', options, QUEUE_OPTIONS);
    this.recipe = new Recipe(client, path, options);
    this.format = options.format ?? 'kazoo';
    this.producer = new QueueProducer(this.recipe, options.maxItems);
    this.consumer = new QueueConsumer(this.recipe);
  }

  /**
   * Appends an item exactly once, even if the connection is lost before the reply arrives, or a renewing client
   * replaces its session. Waits while the queue is full.
   * @throws {OperationError} RequestTimeout or SessionExpired. The error's `outcome` says whether the item may have
   * been added.
   * @throws {AbortError} if `signal` is aborted
   */
  async put(data: Data, options: PutOptions = {}): Promise<void> {
    checkOptions('the options of put', options, PUT_OPTIONS);
    const { client, path } = this.recipe;
    const { priority, ...limits } = options;
    const entry = buildEntry(path, this.format, data, priority);
    await runWithDeadline(client, { operation: 'put', path }, limits, (waitLimits, writeStatus) =>
      untilDeadline(waitLimits, (signal, onBlocked) => this.producer.put(entry, writeStatus, signal, onBlocked)),
    );
  }

  /**
   * Waits for an unclaimed item and claims it.
   * @param limits `timeoutMs: 0` does not wait at all
   * @returns the item. Call `done()` to remove it from the queue, or `release()` to make it available again.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   */
  take(limits: CallOptions = {}): Promise<QueueItem> {
    return this.recipe.acquire('take', limits, (session, waitLimits) =>
      untilDeadline(waitLimits, (signal, onBlocked) => this.consumer.take(session, signal, onBlocked)),
    );
  }

  /**
   * Like `take`, but returns null if no item is available within `timeoutMs` (default: 0).
   * @throws {OperationError} ConnectionLoss if the timeout is 0 and the client is disconnected
   */
  tryTake(limits: CallOptions = {}): Promise<QueueItem | null> {
    return nullOnTimeout(limits, (limited) => this.take(limited));
  }

  /** Returns the number of items, including those that are claimed but not yet done. */
  size(limits: CallOptions = {}): Promise<number> {
    const path = entriesPath(this.recipe.path);
    return this.recipe.inspect('size', limits, async (session, signal) => {
      return (await withRetry(session, () => session.exists(path, { signal }), signal))?.numChildren ?? 0;
    });
  }
}
