/**
 * A lock that one has at a time, among all programs that use the same path. Its nodes are those of Curator's lock, so programs
 * with Curator share it; so do those with kazoo that are told to respect them: `Lock(path, extra_lock_patterns=['-lock-'])`.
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
  /** A lock that the caller may have already. Unless it was released, it is taken once more, without waiting. */
  readonly within?: HeldLock | undefined;
}

export const ACQUIRE_OPTIONS: OptionSchema<AcquireOptions> = { within: anything, ...CALL_OPTIONS };

const LOCK_NAME = 'lock-';
/** Ours and Curator's, and kazoo's. */
const CONTENDER_LOCK_NAMES = [LOCK_NAME, '__lock__'];

/**
 * A lock that one has at a time.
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
   * @param path the directory of those who wait; it is created when it is needed
   * @param holder what stands in the node of this one, for people who look
   * @throws {InvalidArgumentError}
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
   * Waits until nobody else has the lock. Those who wait get it in the order in which they came.
   * @param options how long to wait. With `within`, a function that may be called with the lock or without it has it in any case:
   * @example
   * ```ts
   * async function pay(order: Order, outer?: HeldLock) {
   *   await using lock = await mutex.acquire({ within: outer });
   *   await book(order, lock); // takes the lock again, in the same way
   * }
   * ```
   * @throws {OperationError} RequestTimeout; SessionExpired, with which every lock of the client is lost
   * @throws {AbortError}
   */
  async acquire(options: AcquireOptions = {}): Promise<HeldLock> {
    checkOptions('the options of acquire', options, ACQUIRE_OPTIONS);
    const { within, ...limits } = options;
    const outer = resolveOuterLock(this.path, within);
    return outer ? outer.again() : acquireHeldLock(this.client, this.lockSpec, 'acquire', limits);
  }
}
