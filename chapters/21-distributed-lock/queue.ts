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
import { Buffer } from 'node:buffer';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { Step } from '#10-client-cnxn/requests/multi-steps.js';
import {
  checkedPath,
  checkOptions,
  type Data,
  toRequiredDataBuffer,
} from '#10-client-cnxn/requests/request-arguments.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type CreatedNode, randomUuid } from '#13-curator/protected-create.js';
import { retry } from '#13-curator/retry.js';
import { guaranteedDelete, hasErrorCode, ignoreNoNode, withRetry } from '#13-curator/retry-loop.js';
import { HeldLock } from '#21-distributed-lock/held-lock.js';
import { LockNode, makePath, sequenceNumberOf } from '#21-distributed-lock/lock-internals.js';
import { deserializeCuratorItems, serializeCuratorItem } from '#21-distributed-lock/support/item-serializer.js';
import { abortable, runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';
import { MAX_BACKOFF_MS, writeOnce } from '#21-distributed-lock/support/write-once.js';
import { integerInRange, type OptionSchema } from '#runtime/option-validation.js';

export interface QueueOptions {
  /**
   * The encoding used by `put`: `kazoo` stores the data as is, and `curator` wraps it as DistributedQueue does. `take`
   * reads both. Default: `kazoo`.
   */
  readonly format?: 'kazoo' | 'curator';
  /**
   * `put` waits while the queue holds at least this many items. The limit exists because consumers list all items in
   * one request, and the size of a reply is limited. Default: 10,000.
   */
  readonly maxItems?: number;
}

export interface PutOptions extends CallOptions {
  /** From 0 to 999. Items with a lower number are taken first. Not supported by the `curator` format. Default: 100. */
  readonly priority?: number;
}

const QUEUE_OPTIONS: OptionSchema<QueueOptions> = {
  format: { expected: 'kazoo or curator', matches: (value) => value === 'kazoo' || value === 'curator' },
  maxItems: integerInRange(1, 2 ** 31 - 1),
};
const PUT_OPTIONS: OptionSchema<PutOptions> = { priority: integerInRange(0, 999), ...CALL_OPTIONS };

const DEFAULT_PRIORITY = 100;
const CURATOR_PREFIX = 'queue-';
const kazooPrefix = (priority: number): string => `entry-${String(priority).padStart(3, '0')}-`;

/**
 * The cost of a listing grows with the queue's length, so this fraction of each listing is consumed before listing
 * again.
 */
const LISTING_REUSE_FRACTION = 1 / 100;

/**
 * A distributed work queue with at-least-once delivery. Items are ordered by priority, and then by insertion. With
 * concurrent consumers, the order is approximate.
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
  private readonly client: ZooKeeper;
  private readonly path: string;
  private readonly entries: string;
  private readonly taken: string;
  private readonly usesCuratorFormat: boolean;
  private readonly maxItems: number;
  /** The items that were unclaimed in the last listing, in queue order. */
  private available: string[] = [];
  /** The number of claimed items in the last listing, which estimates the number of competing consumers. */
  private claimedCount = 0;

  /**
   * @param path the root of the queue's nodes, created on demand
   * @throws {InvalidArgumentError} if `path` or an option is invalid
   */
  constructor(client: ZooKeeper, path: string, options: QueueOptions = {}) {
    checkOptions('the options of Queue', options, QUEUE_OPTIONS);
    this.client = client;
    this.path = checkedPath(path);
    this.entries = makePath(path, 'entries');
    this.taken = makePath(path, 'taken');
    this.usesCuratorFormat = options.format === 'curator';
    this.maxItems = options.maxItems ?? 10_000;
  }

  /**
   * Appends an item exactly once, even if the connection is lost before the reply arrives. Waits while the queue is
   * full.
   * @throws {OperationError} RequestTimeout or SessionExpired. The error's `outcome` says whether the item may have
   * been added.
   * @throws {AbortError} if `signal` is aborted
   */
  async put(data: Data, options: PutOptions = {}): Promise<void> {
    checkOptions('the options of put', options, PUT_OPTIONS);
    const { client, path } = this;
    const { priority, ...limits } = options;
    const step = this.buildCreateStep(data, priority);
    await runWithLimits(client, { operation: 'put', path }, limits, async (signal, attempt) => {
      await this.waitForCapacity(signal);
      for (;;) {
        try {
          await writeOnce(client, path, [step], attempt, signal);
          return;
        } catch (error) {
          if (!hasErrorCode(error, ErrorCode.NoNode)) throw error;
        }
        await this.ensurePaths(signal);
      }
    });
  }

  /**
   * Waits for an unclaimed item and claims it.
   * @returns the item. Call `done()` to remove it from the queue, or `release()` to make it available again.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   */
  async take(limits: CallOptions = {}): Promise<QueueItem> {
    checkOptions('the options of take', limits, CALL_OPTIONS);
    const { client, path } = this;
    return runWithLimits(client, { operation: 'take', path }, limits, async (signal) => {
      for (;;) {
        const first = await this.claimNext(signal);
        if (first) return first;
        for await (const event of client.changes(path, { recursive: true, signal })) {
          const item = this.mayMakeItemAvailable(event) ? await this.claimNext(signal) : null;
          if (item) return item;
        }
        // The stream ended because the client was closed. The next request throws the matching error.
      }
    });
  }

  /** Returns the number of items, including those that are claimed but not yet done. */
  async size(limits?: CallOptions): Promise<number> {
    return (await this.client.exists(this.entries, limits))?.numChildren ?? 0;
  }

  private buildCreateStep(data: Data, priority: number | undefined): Step {
    const mode = CreateMode.persistentSequential;
    const bytes = toRequiredDataBuffer(data);
    if (!this.usesCuratorFormat) {
      return {
        op: 'create',
        path: makePath(this.entries, kazooPrefix(priority ?? DEFAULT_PRIORITY)),
        data: bytes,
        mode,
      };
    }
    if (priority !== undefined)
      throw new InvalidArgumentError('the priority option is not supported by the curator format');
    const item = serializeCuratorItem(bytes ?? Buffer.alloc(0));
    return { op: 'create', path: makePath(this.entries, CURATOR_PREFIX), data: item, mode };
  }

  private async waitForCapacity(signal: AbortSignal): Promise<void> {
    const hasCapacity = async () => (await withRetry(this.client, () => this.size({ signal }), signal)) < this.maxItems;
    if (await hasCapacity()) return;
    for await (const _ of this.client.changes(this.entries, { signal })) if (await hasCapacity()) return;
  }

  private async ensurePaths(signal: AbortSignal): Promise<void> {
    const { client, entries, taken } = this;
    const ensure = () => Promise.all([entries, taken].map((path) => client.ensurePath(path, { signal })));
    await withRetry(client, ensure, signal);
  }

  /** Whether an item was added or a claim released, or events may have been missed. */
  private mayMakeItemAvailable({ type, path }: WatchedEvent): boolean {
    if (type === 'NodeCreated') return path?.startsWith(`${this.entries}/`) ?? false;
    if (type === 'NodeDeleted') return path?.startsWith(`${this.taken}/`) ?? false;
    return type === 'None';
  }

  private async claimNext(signal: AbortSignal): Promise<QueueItem | null> {
    const { random } = this.client.world;
    for (let lostRace = false; ; lostRace = true) {
      if (this.available.length === 0) this.available = await this.listAvailable(signal);
      // After losing a race, pick at random among the next few items. Otherwise all consumers would keep colliding.
      const windowSize = lostRace ? Math.min(this.available.length, this.claimedCount + 1) : 1;
      const [name] = this.available.splice(random.integer(Math.max(windowSize, 1)), 1);
      if (name === undefined) return null;
      if (!(await this.isAvailable(name, signal))) continue;
      const lock = await this.lock(name, signal);
      const item = lock && (await this.readClaimedItem(name, lock, signal));
      if (item) return item;
    }
  }

  private async listAvailable(signal: AbortSignal): Promise<string[]> {
    const { client } = this;
    const list = async (directory: string): Promise<string[]> => {
      try {
        return (await client.getChildren(directory, { signal })).children;
      } catch (error) {
        if (hasErrorCode(error, ErrorCode.NoNode)) return [];
        throw error;
      }
    };
    const [taken, entries] = await withRetry(client, () => Promise.all([this.taken, this.entries].map(list)), signal);
    const claimedNames = new Set(taken);
    const available = sortByPriority((entries ?? []).filter((name) => !claimedNames.has(name)));
    this.claimedCount = claimedNames.size;
    return available.slice(0, Math.max(Math.ceil(available.length * LISTING_REUSE_FRACTION), this.claimedCount + 1));
  }

  /** The cached listing may be stale. A read is cheap, whereas a failed claim costs a write on every server. */
  private async isAvailable(name: string, signal: AbortSignal): Promise<boolean> {
    const { client } = this;
    const statIn = (directory: string) => client.exists(makePath(directory, name), { signal });
    const [entry, lock] = await withRetry(client, () => Promise.all([this.entries, this.taken].map(statIn)), signal);
    return Boolean(entry) && !lock;
  }

  /** @returns null if another consumer claimed the item first */
  private async lock(name: string, signal: AbortSignal): Promise<CreatedNode | null> {
    // Let the create finish even after an abort, then undo it. An orphaned claim would hide the item from all
    // consumers.
    const locking = this.createLock(makePath(this.taken, name));
    try {
      return await abortable(locking, signal);
    } catch (error) {
      locking.then((orphan) => orphan && guaranteedDelete(this.client, orphan.path)).catch(() => {});
      throw error;
    }
  }

  private async createLock(path: string): Promise<CreatedNode | null> {
    const { client } = this;
    const id = randomUuid(client.world.random);
    const create = () => client.createWithStat(path, id, { mode: CreateMode.ephemeral });
    const find = async () => {
      const existing = await client.getData(path).catch(ignoreNoNode);
      return String(existing?.data) === id && existing ? { result: { path, stat: existing.stat } } : null;
    };
    for (;;) {
      try {
        return await retry(client, create, { find, maxPauseMs: MAX_BACKOFF_MS });
      } catch (error) {
        if (hasErrorCode(error, ErrorCode.NodeExists)) return null;
        if (!hasErrorCode(error, ErrorCode.NoNode)) throw error;
      }
      // Curator creates the parent as a container node, which the server deletes when it is empty.
      await withRetry(client, () => client.ensurePath(this.taken));
    }
  }

  /** @returns null if another consumer completed the item before we claimed it */
  private async readClaimedItem(name: string, lock: CreatedNode, signal: AbortSignal): Promise<QueueItem | null> {
    const { client } = this;
    const path = makePath(this.entries, name);
    // Only one client can create the claim node, so there is never a blocker.
    const lockSpec = { directory: this.taken, name, data: null, blocker: () => null };
    const lockNode = new LockNode(client, lockSpec, lock);
    try {
      const read = withRetry(client, () => client.getData(path, { signal }), signal);
      const [isLocked, { data }] = await Promise.all([lockNode.waitUntilAcquired(signal), read]);
      if (isLocked) return new QueueItem(client, lockNode, path, deserializeParts(name, data));
    } catch (error) {
      lockNode.releaseInBackground();
      if (!hasErrorCode(error, ErrorCode.NoNode)) throw error;
      return null;
    }
    lockNode.releaseInBackground();
    return null;
  }
}

/**
 * An item claimed with `Queue.take`. The claim is a lock: releasing it without calling `done()` returns the item to the
 * queue, in its original position.
 */
export class QueueItem extends HeldLock {
  /** The data that was passed to `put`. */
  readonly data: Buffer | null;
  /** Normally just `[data]`. Curator's `putMulti` stores several parts in one item, and they are completed together. */
  readonly parts: readonly (Buffer | null)[];
  private readonly client: ZooKeeper;
  private readonly entry: string;

  constructor(client: ZooKeeper, lockNode: LockNode, entry: string, parts: readonly (Buffer | null)[]) {
    super(lockNode);
    this.client = client;
    this.entry = entry;
    this.parts = parts;
    this.data = parts[0] ?? null;
  }

  /**
   * Removes the item from the queue permanently and releases the claim.
   * @throws {OperationError} (as a rejection) SessionExpired: the claim is lost, and another consumer may get the item.
   * If the error's `outcome` is `unknown`, the item may have been removed.
   * @throws {InvalidArgumentError} (as a rejection) if the item has already been released
   */
  async done(): Promise<void> {
    if (this.isReleased)
      throw new InvalidArgumentError(`cannot complete ${this.entry}: the item has already been released`);
    const { client, entry } = this;
    const find = async () => ((await client.exists(entry)) ? null : { result: undefined });
    await retry(client, () => client.delete(entry), { find, maxPauseMs: MAX_BACKOFF_MS });
    // No need to wait: with the item gone, the claim blocks no other consumer.
    this.release().catch(() => {});
  }
}

function deserializeParts(name: string, data: Buffer | null): readonly (Buffer | null)[] {
  return (name.startsWith(CURATOR_PREFIX) && data && deserializeCuratorItems(data)) || [data];
}

/** @returns the names that are queue items, sorted by priority and then by sequence number */
function sortByPriority(names: readonly string[]): string[] {
  const items = names.flatMap((name) => {
    const priority = /^entry-(\d{3})-/.exec(name)?.[1];
    const number = sequenceNumberOf(name, priority ? kazooPrefix(Number(priority)) : CURATOR_PREFIX);
    return number === null ? [] : [{ name, number, priority: Number(priority ?? DEFAULT_PRIORITY) }];
  });
  return items.sort((a, b) => a.priority - b.priority || a.number - b.number).map(({ name }) => name);
}
