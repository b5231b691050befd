/**
 * The read-write lock recipe. A reader waits for all earlier writers, and a writer waits for all earlier contenders.
 * Interoperates with Curator.
 *
 * @apache curator.InterProcessReadWriteLock
 */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { zxid } from '#06-network-protocol/ids.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { acquireHeldLock, HeldLock, resolveOuterLock } from '#21-distributed-lock/held-lock.js';
import {
  findPredecessor,
  LockNode,
  type LockSpec,
  makePath,
  sequenceNumberOf,
} from '#21-distributed-lock/lock-internals.js';
import { ACQUIRE_OPTIONS, type AcquireOptions } from '#21-distributed-lock/mutex.js';
import { runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';
import { aString } from '#runtime/option-validation.js';

const READ_LOCK_NAME = '__READ__';
const WRITE_LOCK_NAME = '__WRIT__';
/** The lock names used by Curator and Zoowalk, and by kazoo. */
const WRITER_LOCK_NAMES = [WRITE_LOCK_NAME, '__lock__'];
const ALL_LOCK_NAMES = [...WRITER_LOCK_NAMES, READ_LOCK_NAME, '__rlock__'];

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
  private readonly client: ZooKeeper;
  private readonly path: string;
  private readonly holder: string;

  /**
   * @param path the parent of the contender nodes, created on demand
   * @param holder stored in this contender's nodes, for diagnostics
   * @throws {InvalidArgumentError} if an argument is invalid
   */
  constructor(client: ZooKeeper, path: string, holder = '') {
    checkArgument('holder', holder, aString);
    this.client = client;
    this.path = checkedPath(path);
    this.holder = holder;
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
    const outer = resolveOuterLock(this.path, within);
    if (outer === null)
      return acquireHeldLock(this.client, this.lockSpec(READ_LOCK_NAME, WRITER_LOCK_NAMES), 'read', limits);
    return isWriteLock(outer) ? this.acquireReadUnderWriteLock(outer, limits) : outer.again();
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
    const outer = resolveOuterLock(this.path, within);
    if (outer === null)
      return acquireHeldLock(this.client, this.lockSpec(WRITE_LOCK_NAME, ALL_LOCK_NAMES), 'write', limits);
    if (!isWriteLock(outer))
      throw new InvalidArgumentError('cannot upgrade a read lock: release it before acquiring the write lock');
    return outer.again();
  }

  /**
   * The read node reuses the write node's sequence number, so it stays ahead of all waiters after the write lock is
   * released.
   */
  private async acquireReadUnderWriteLock(writeLock: HeldLock, limits: CallOptions): Promise<HeldLock> {
    const { client, path, holder } = this;
    const lockSpec = this.lockSpec(READ_LOCK_NAME, WRITER_LOCK_NAMES);
    const name =
      READ_LOCK_NAME + writeLock.path.slice(writeLock.path.lastIndexOf(WRITE_LOCK_NAME) + WRITE_LOCK_NAME.length);
    // Keep the write lock until the read node exists.
    const held = writeLock.again();
    try {
      return await runWithLimits(client, { operation: 'read', path }, limits, async (signal) => {
        const node = await protectedCreate(client, makePath(path, name), holder, {
          mode: CreateMode.ephemeral,
          signal,
        });
        // Reuse the writer's token too. The new node's own czxid would be higher than the tokens of all waiters.
        const lockNode = new LockNode(client, lockSpec, { ...node, stat: { ...node.stat, czxid: zxid(held.token) } });
        try {
          if (!(await lockNode.waitUntilAcquired(signal))) {
            throw new KeeperException(ErrorCode.NoNode, node.path, 'the lock node was deleted');
          }
          held.signal.throwIfAborted();
          return new HeldLock(lockNode);
        } catch (error) {
          lockNode.releaseInBackground();
          throw error;
        }
      });
    } finally {
      await held.release();
    }
  }

  /** @param blockers the lock names of the contenders that can block this one */
  private lockSpec(name: string, blockers: readonly string[]): LockSpec {
    return {
      directory: this.path,
      name,
      data: this.holder,
      blocker: (names, ownName) => findPredecessor(sequenceNumberOf(ownName, name), names, blockers),
    };
  }
}

const isWriteLock = ({ path }: HeldLock): boolean => sequenceNumberOf(path, WRITE_LOCK_NAME) !== null;
