/**
 * A lock that many may have to read, or one to write. Who wants to read waits for those who came before to write; who wants
 * to write waits for all who came before. Programs with Curator share it.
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
/** Curator's and ours, and kazoo's. */
const WRITER_LOCK_NAMES = [WRITE_LOCK_NAME, '__lock__'];
const ALL_LOCK_NAMES = [...WRITER_LOCK_NAMES, READ_LOCK_NAME, '__rlock__'];

/**
 * A lock that many have at a time to read, or one to write.
 * @example
 * ```ts
 * const lock = new ReadWriteLock(client, '/locks/catalogue');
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
   * @param path the directory of those who wait; it is created when it is needed
   * @param holder what stands in the nodes of this one, for people who look
   * @throws {InvalidArgumentError}
   */
  constructor(client: ZooKeeper, path: string, holder = '') {
    checkArgument('holder', holder, aString);
    this.client = client;
    this.path = checkedPath(path);
    this.holder = holder;
  }

  /**
   * Waits until nobody writes who came before.
   * @param options how long to wait. Whoever has the lock already, to read or to write, says so with `within` and has it once
   *                more, without waiting. A writer that releases the outer one goes on reading, and lets others read
   * @example
   * ```ts
   * const writing = await lock.write();
   * await change();
   * const reading = await lock.read({ within: writing });
   * await writing.release(); // nobody has written in between
   * ```
   * @throws {OperationError} RequestTimeout; SessionExpired
   * @throws {AbortError}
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
   * Waits until nobody reads or writes who came before.
   * @param options how long to wait. Whoever has the lock to write already says so with `within`, and has it once more. Whoever
   *                has it to read has to release it first: two that both read would wait for each other
   * @throws {OperationError} RequestTimeout; SessionExpired
   * @throws {AbortError}
   */
  async write(options: AcquireOptions = {}): Promise<HeldLock> {
    checkOptions('the options of write', options, ACQUIRE_OPTIONS);
    const { within, ...limits } = options;
    const outer = resolveOuterLock(this.path, within);
    if (outer === null)
      return acquireHeldLock(this.client, this.lockSpec(WRITE_LOCK_NAME, ALL_LOCK_NAMES), 'write', limits);
    if (!isWriteLock(outer)) throw new InvalidArgumentError('within is a lock to read: release it before you write');
    return outer.again();
  }

  /** The new place has the number of the writer's, and so comes before all that wait, also when the writer has gone. */
  private async acquireReadUnderWriteLock(writeLock: HeldLock, limits: CallOptions): Promise<HeldLock> {
    const { client, path, holder } = this;
    const lockSpec = this.lockSpec(READ_LOCK_NAME, WRITER_LOCK_NAMES);
    const name =
      READ_LOCK_NAME + writeLock.path.slice(writeLock.path.lastIndexOf(WRITE_LOCK_NAME) + WRITE_LOCK_NAME.length);
    // As long as the new place is not there, the writer's has to stay.
    const held = writeLock.again();
    try {
      return await runWithLimits(client, { operation: 'read', path }, limits, async (signal) => {
        const node = await protectedCreate(client, makePath(path, name), holder, {
          mode: CreateMode.ephemeral,
          signal,
        });
        // It has the writer's token, too: its own would be higher than those of all that wait.
        const lockNode = new LockNode(client, lockSpec, { ...node, stat: { ...node.stat, czxid: zxid(held.token) } });
        try {
          if (!(await lockNode.waitUntilAcquired(signal))) {
            throw new KeeperException(ErrorCode.NoNode, node.path, 'somebody has deleted the node');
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

  /** @param blockers the kinds of those that have to go first */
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
