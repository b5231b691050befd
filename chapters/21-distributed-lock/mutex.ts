/**
 * The exclusive lock recipe. It uses the same node names as Curator's lock, so the two exclude each other. So does
 * kazoo's lock when it is created as `Lock(path, extra_lock_patterns=['-lock-'])`.
 *
 * @apache curator.InterProcessMutex
 */

import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { acquireHeldLock, type HeldLock, resolveOuterLock } from '#21-distributed-lock/held-lock.js';
import { findPredecessor, type LockSpec, sequenceNumberOf } from '#21-distributed-lock/lock-internals.js';
import { anything, aString, type OptionSchema } from '#runtime/option-validation.js';

export interface AcquireOptions extends CallOptions {
  /**
   * A handle that the caller may already hold on this lock. Unless it has been released, the lock is acquired
   * reentrantly, without waiting.
   */
  readonly within?: HeldLock | undefined;
}

export const ACQUIRE_OPTIONS: OptionSchema<AcquireOptions> = { within: anything, ...CALL_OPTIONS };

const LOCK_NAME = 'lock-';
/** The lock names used by Zoowalk and Curator, and by kazoo. */
const CONTENDER_LOCK_NAMES = [LOCK_NAME, '__lock__'];

/**
 * A fair distributed lock: among all processes that use the same path, one holds it at a time, in the order of their
 * requests. It is reentrant only through the `within` option. See `HeldLock` for how to stay safe when the lock
 * is lost.
 * @example
 * ```ts
 * const mutex = new Mutex(client, '/locks/orders');
 * await using lock = await mutex.acquire({ timeoutMs: 5000 });
 * await store.write(order, { token: lock.token, signal: lock.signal });
 * ```
 */
export class Mutex {
  readonly path: string;
  private readonly client: ZooKeeper;
  private readonly lockSpec: LockSpec;

  /**
   * @param path the parent of the contender nodes, created on demand
   * @param holder stored in this contender's node, for diagnostics
   * @throws {InvalidArgumentError} if an argument is invalid
   */
  constructor(client: ZooKeeper, path: string, holder = '') {
    checkArgument('holder', holder, aString);
    this.client = client;
    this.path = checkedPath(path);
    this.lockSpec = {
      directory: path,
      name: LOCK_NAME,
      data: holder,
      blocker: (names, ownName) => findPredecessor(sequenceNumberOf(ownName, LOCK_NAME), names, CONTENDER_LOCK_NAMES),
    };
  }

  /**
   * Waits until the lock is acquired. A waiter keeps its position across a connection loss, and leaves the queue if the
   * call fails.
   * @param options `timeoutMs` and `signal` limit the wait. With `within`, a function can acquire the lock whether or
   * not its caller already holds it.
   * @example
   * ```ts
   * async function pay(order: Order, outer?: HeldLock) {
   *   await using lock = await mutex.acquire({ within: outer });
   *   await book(order, lock); // acquires the lock reentrantly in the same way
   * }
   * ```
   * @throws {OperationError} RequestTimeout if `timeoutMs` elapses; SessionExpired, in which case all of the client's
   * locks are lost
   * @throws {AbortError} if `signal` is aborted
   */
  async acquire(options: AcquireOptions = {}): Promise<HeldLock> {
    checkOptions('the options of acquire', options, ACQUIRE_OPTIONS);
    const { within, ...limits } = options;
    const outer = resolveOuterLock(this.path, within);
    return outer ? outer.again() : acquireHeldLock(this.client, this.lockSpec, 'acquire', limits);
  }
}
