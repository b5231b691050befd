/**
 * A queue from which each item is taken by one program, and stays until that one is done with it:
 *
 *     /jobs/entries/entry-100-0000000007   what somebody has put
 *     /jobs/taken/entry-100-0000000007     ephemeral: somebody works on it
 *
 * Who dies loses its ephemeral nodes, and so what it has not finished is there for others. Programs with kazoo's LockingQueue
 * share it, and those with Curator's DistributedQueue that are given both directories.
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
   * For whom items are put: `kazoo` writes them as they are, `curator` as its DistributedQueue does. Taken are both. Default:
   * `kazoo`.
   */
  readonly format?: 'kazoo' | 'curator';
  /**
   * As long as there are so many, those who put something wait. A program reads the names of all of them at once, and an
   * answer has a limit. Default: 10 000.
   */
  readonly maxItems?: number;
}

export interface PutOptions extends CallOptions {
  /** From 0 to 999; items with a lower one are taken first. Default: 100. */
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

/** A new list of names costs as much as it is long. So of a long one more is used: this part. */
const LISTING_REUSE_FRACTION = 1 / 100;

/**
 * A queue from which each item is taken by one program, in the order in which they were put; where several take at the same time,
 * about in that order.
 * @example
 * ```ts
 * const jobs = new Queue(client, '/jobs');
 * await jobs.put('resize 17');
 * for (;;) {
 *   await using job = await jobs.take(); // waits for one
 *   await work(job.data, job.signal); // if it fails, or the program dies, the next one takes the job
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
  /** Names of items that were free a moment ago; the first one is next. */
  private available: string[] = [];
  /** So many were taken then: about as many others want the next ones. */
  private claimedCount = 0;

  /**
   * @param path the directory of it all; it is created when it is needed
   * @throws {InvalidArgumentError}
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
   * Puts an item at the end, once, also when the connection breaks before the answer. Waits as long as the queue is full.
   * @throws {OperationError} RequestTimeout; SessionExpired. The `outcome` says whether it may be in the queue
   * @throws {AbortError}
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
   * Waits until there is an item that nobody has, and takes it.
   * @throws {OperationError} RequestTimeout; SessionExpired
   * @throws {AbortError}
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
        // The client was closed, and says so when it is asked again.
      }
    });
  }

  /** How many items there are, with those that somebody works on. */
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
    if (priority !== undefined) throw new InvalidArgumentError("Curator's DistributedQueue has no priorities");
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

  /** Whether somebody has put something, or left it, or something may have been missed. */
  private mayMakeItemAvailable({ type, path }: WatchedEvent): boolean {
    if (type === 'NodeCreated') return path?.startsWith(`${this.entries}/`) ?? false;
    if (type === 'NodeDeleted') return path?.startsWith(`${this.taken}/`) ?? false;
    return type === 'None';
  }

  private async claimNext(signal: AbortSignal): Promise<QueueItem | null> {
    const { random } = this.client.world;
    for (let lostRace = false; ; lostRace = true) {
      if (this.available.length === 0) this.available = await this.listAvailable(signal);
      // Who was too late for the first one takes any of the next, or all would go on to want the same.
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

  /** Others have taken from the list meanwhile. To look costs little; to lock in vain costs every server a write. */
  private async isAvailable(name: string, signal: AbortSignal): Promise<boolean> {
    const { client } = this;
    const statIn = (directory: string) => client.exists(makePath(directory, name), { signal });
    const [entry, lock] = await withRetry(client, () => Promise.all([this.entries, this.taken].map(statIn)), signal);
    return Boolean(entry) && !lock;
  }

  /** @returns null when somebody else was quicker */
  private async lock(name: string, signal: AbortSignal): Promise<CreatedNode | null> {
    // It is not given up half-way: a lock of which its own program knows nothing would keep the item from everybody.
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
      // Curator's directories go by themselves when nothing is in them.
      await withRetry(client, () => client.ensurePath(this.taken));
    }
  }

  /** @returns null when somebody had finished it before it was locked */
  private async readClaimedItem(name: string, lock: CreatedNode, signal: AbortSignal): Promise<QueueItem | null> {
    const { client } = this;
    const path = makePath(this.entries, name);
    // Only one can have the lock, so nobody has to wait.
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

/** An item that was taken. Whoever releases it without being done gives it back, to be taken by the next one. */
export class QueueItem extends HeldLock {
  /** What was put. */
  readonly data: Buffer | null;
  /** Mostly that alone. Curator's `putMulti` puts several into one item, which are done together. */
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
   * Takes it out of the queue for good.
   * @throws {OperationError} (as a rejection) SessionExpired: somebody else takes it, or has it already. With the `outcome`
   *                          "unknown" it may be out of the queue
   */
  async done(): Promise<void> {
    if (this.isReleased) throw new InvalidArgumentError(`${this.entry} was given back: it is no longer yours`);
    const { client, entry } = this;
    const find = async () => ((await client.exists(entry)) ? null : { result: undefined });
    await retry(client, () => client.delete(entry), { find, maxPauseMs: MAX_BACKOFF_MS });
    // Nobody waits for it: without the item, the lock keeps nothing from anybody.
    this.release().catch(() => {});
  }
}

function deserializeParts(name: string, data: Buffer | null): readonly (Buffer | null)[] {
  return (name.startsWith(CURATOR_PREFIX) && data && deserializeCuratorItems(data)) || [data];
}

/** @returns those that are items, the next one first */
function sortByPriority(names: readonly string[]): string[] {
  const items = names.flatMap((name) => {
    const priority = /^entry-(\d{3})-/.exec(name)?.[1];
    const number = sequenceNumberOf(name, priority ? kazooPrefix(Number(priority)) : CURATOR_PREFIX);
    return number === null ? [] : [{ name, number, priority: Number(priority ?? DEFAULT_PRIORITY) }];
  });
  return items.sort((a, b) => a.priority - b.priority || a.number - b.number).map(({ name }) => name);
}
