/**
 * The read-write lock recipe. A reader waits for all earlier writers, and a writer waits for all earlier contenders.
 * Interoperates with Curator, or with kazoo if `format` is `kazoo`.
 *
 * @apache curator.InterProcessReadWriteLock
 */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import {
  acquireHeldLock,
  Grant,
  HeldLock,
  type LockKind,
  reenterLock,
  resolveOuterLock,
} from '#21-distributed-lock/held-lock.js';
import { LockNode, makePath, sortBySequence } from '#21-distributed-lock/lock-internals.js';
import { ACQUIRE_OPTIONS, type AcquireOptions } from '#21-distributed-lock/mutex.js';
import {
  type ContenderSpec,
  fifoSpec,
  KAZOO_LOCK_NAME,
  KAZOO_READ_LOCK_NAME,
  listChildren,
  readContenders,
  readHolders,
  withoutStrayWatches,
} from '#21-distributed-lock/support/contenders.js';
import { runWithDeadline } from '#21-distributed-lock/support/deadline.js';
import { nullOnTimeout, Recipe } from '#21-distributed-lock/support/recipe.js';
import { LOCK_OPTIONS, type LockOptions, parseOptions } from '#21-distributed-lock/support/recipe-options.js';

const READ_LOCK_NAME = '__READ__';
const WRITE_LOCK_NAME = '__WRIT__';
/** Contenders in either format are recognized. */
const WRITER_LOCK_NAMES = [WRITE_LOCK_NAME, KAZOO_LOCK_NAME];
const ALL_LOCK_NAMES = [...WRITER_LOCK_NAMES, READ_LOCK_NAME, KAZOO_READ_LOCK_NAME];
const LOCK_KINDS: readonly LockKind[] = ['read lock', 'write lock'];

/**
 * A fair distributed read-write lock, held by any number of readers or by one writer. Requests are granted in FIFO
 * order, so writers do not starve. A write lock can be downgraded, but a read lock cannot be upgraded.
 * @example
 * ```ts
 * const lock = new ReadWriteLock(client, '/locks/catalog');
 * {
 *   await using reading = await lock.read();
 *   await show(reading.signal);
 * }
 * await using writing = await lock.write({ timeoutMs: 5000 });
 * await change(writing.token);
 * ```
 */
export class ReadWriteLock {
  private readonly recipe: Recipe;
  private readonly reader: ContenderSpec;
  private readonly writer: ContenderSpec;

  /**
   * @param path the parent of the contender nodes, created on demand
   * @param options a string stands for `{ holder }`
   * @throws {InvalidArgumentError} if an argument is invalid
   */
  constructor(client: ZooKeeper, path: string, options: LockOptions | string = {}) {
    const parsed = parseOptions('ReadWriteLock', options, 'holder', LOCK_OPTIONS);
    const isKazoo = parsed.format === 'kazoo';
    this.recipe = new Recipe(client, path, parsed);
    this.reader = fifoSpec(path, isKazoo ? KAZOO_READ_LOCK_NAME : READ_LOCK_NAME, WRITER_LOCK_NAMES, parsed);
    this.writer = fifoSpec(path, isKazoo ? KAZOO_LOCK_NAME : WRITE_LOCK_NAME, ALL_LOCK_NAMES, parsed);
  }

  /**
   * Acquires the read lock, waiting for all earlier writers.
   * @param options `timeoutMs` and `signal` limit the wait. A caller that already holds the read or write lock passes
   * it as `within` and does not wait in the queue. Releasing the write lock afterward downgrades it, which admits other
   * readers.
   * @example
   * ```ts
   * const writing = await lock.write();
   * await change();
   * const reading = await lock.read({ within: writing });
   * await writing.release(); // no other writer can get in between
   * ```
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   */
  async read(options: AcquireOptions = {}): Promise<HeldLock> {
    checkOptions('the options of read', options, ACQUIRE_OPTIONS);
    const { within, ...limits } = options;
    const outer = resolveOuterLock(this.recipe, LOCK_KINDS, within);
    if (outer === null) return acquireHeldLock(this.recipe, 'read lock', this.reader, 'read', limits);
    if (outer.grant.kind === 'read lock') return reenterLock(outer, 'read', limits);
    return this.acquireReadUnderWriteLock(outer, limits);
  }

  /**
   * Acquires the write lock, waiting for all earlier readers and writers.
   * @param options `timeoutMs` and `signal` limit the wait. A caller that already holds the write lock passes it as
   * `within` to acquire it reentrantly.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   * @throws {InvalidArgumentError} (as a rejection) if `within` is a read lock. Release it first: two readers that both
   * upgraded would deadlock.
   */
  async write(options: AcquireOptions = {}): Promise<HeldLock> {
    checkOptions('the options of write', options, ACQUIRE_OPTIONS);
    const { within, ...limits } = options;
    const outer = resolveOuterLock(this.recipe, LOCK_KINDS, within);
    if (outer === null) return acquireHeldLock(this.recipe, 'write lock', this.writer, 'write', limits);
    if (outer.grant.kind === 'read lock')
      throw new InvalidArgumentError('cannot upgrade a read lock: release it before acquiring the write lock');
    return reenterLock(outer, 'write', limits);
  }

  /** Like `read`, but returns null if the lock is not acquired within `timeoutMs` (default: 0). See `Mutex.tryAcquire`. */
  tryRead(options: AcquireOptions = {}): Promise<HeldLock | null> {
    return nullOnTimeout(options, (limited) => this.read(limited));
  }

  /** Like `write`, but returns null if the lock is not acquired within `timeoutMs` (default: 0). See `Mutex.tryAcquire`. */
  tryWrite(options: AcquireOptions = {}): Promise<HeldLock | null> {
    return nullOnTimeout(options, (limited) => this.write(limited));
  }

  /** Returns the `holder` of each reader and writer in queue order, whether it holds the lock or waits. */
  contenders(limits: CallOptions = {}): Promise<string[]> {
    const { recipe } = this;
    return recipe.inspect('contenders', limits, (session, signal) =>
      readContenders(session, recipe.path, ALL_LOCK_NAMES, signal),
    );
  }

  /** Returns the `holder` of the writer or of each reader that holds the lock, or is about to acquire it. */
  holders(limits: CallOptions = {}): Promise<string[]> {
    const { recipe } = this;
    return recipe.inspect('holders', limits, async (session, signal) => {
      const names = sortBySequence(await listChildren(session, recipe.path, signal), ALL_LOCK_NAMES);
      const [firstWriter] = sortBySequence(names, WRITER_LOCK_NAMES);
      const count = firstWriter === undefined ? names.length : Math.max(names.indexOf(firstWriter), 1);
      return readHolders(session, recipe.path, names.slice(0, count), signal);
    });
  }

  private async acquireReadUnderWriteLock(writeLock: HeldLock, { signal, timeoutMs }: CallOptions): Promise<HeldLock> {
    const { client, path } = this.recipe;
    // Keep the write lock until the read node exists.
    const held = writeLock.reenter();
    try {
      // No other client can block this acquisition, so the timeout matters only if the server is silent.
      const limits = { signal, timeoutMs: timeoutMs || undefined };
      return await runWithDeadline(client, { operation: 'read', path }, limits, ({ signal: limit }) =>
        this.createReadNode(held, AbortSignal.any([limit, held.signal])),
      );
    } catch (error) {
      held.signal.throwIfAborted();
      throw error;
    } finally {
      held
        .release()
        .catch((error: unknown) => client.world.log.warn(`cannot delete the lock node ${held.path}`, error));
    }
  }

  /**
   * The read node reuses the write node's sequence number, so it stays ahead of all waiters after the write lock is
   * released.
   */
  private async createReadNode(writeLock: HeldLock, signal: AbortSignal): Promise<HeldLock> {
    const { recipe, reader } = this;
    const session = withoutStrayWatches(recipe.withAcl(writeLock.grant.session));
    // In both formats, the lock name ends with two underscores.
    const sequenceNumber = writeLock.path.slice(writeLock.path.lastIndexOf('__') + 2);
    const path = makePath(recipe.path, reader.name + sequenceNumber);
    const node = await protectedCreate(session, path, reader.data, { mode: CreateMode.ephemeral, signal });
    const lockNode = new LockNode(session, reader, node);
    try {
      if (!(await lockNode.waitUntilAcquired(signal)))
        throw new KeeperException(ErrorCode.NoNode, node.path, 'the lock node was deleted');
      writeLock.signal.throwIfAborted();
      // Reuse the writer's token too. The new node's own token would be higher than the tokens of all waiters.
      return new HeldLock(new Grant(recipe, 'read lock', lockNode, writeLock.token));
    } catch (error) {
      lockNode.releaseInBackground();
      throw error;
    }
  }
}
