/**
 * The exclusive lock recipe. It uses the same node names as Curator's lock, so the two exclude each other. With
 * `format: 'kazoo'`, it uses kazoo's instead.
 *
 * @apache curator.InterProcessMutex
 */

import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { acquireHeldLock, type HeldLock, reenterLock, resolveOuterLock } from '#21-distributed-lock/held-lock.js';
import {
  type ContenderSpec,
  fifoSpec,
  KAZOO_LOCK_NAME,
  KAZOO_READ_LOCK_NAME,
  readContenders,
} from '#21-distributed-lock/support/contenders.js';
import { nullOnTimeout, Recipe, WAIT_OPTIONS } from '#21-distributed-lock/support/recipe.js';
import { LOCK_OPTIONS, type LockOptions, parseOptions } from '#21-distributed-lock/support/recipe-options.js';
import { anything, type OptionSchema } from '#runtime/option-validation.js';

export interface AcquireOptions extends CallOptions {
  /**
   * A handle that the caller may already hold on this lock, acquired through the same client. Unless it has been
   * released, the lock is acquired reentrantly, without waiting.
   */
  readonly within?: HeldLock | undefined;
}

export const ACQUIRE_OPTIONS: OptionSchema<AcquireOptions> = { within: anything, ...WAIT_OPTIONS };

const LOCK_NAME = 'lock-';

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
  private readonly recipe: Recipe;
  private readonly spec: ContenderSpec;
  private readonly lockNames: readonly string[];

  /**
   * @param path the parent of the contender nodes, created on demand
   * @param options a string stands for `{ holder }`
   * @throws {InvalidArgumentError} if an argument is invalid
   */
  constructor(client: ZooKeeper, path: string, options: LockOptions | string = {}) {
    const parsed = parseOptions('Mutex', options, 'holder', LOCK_OPTIONS);
    const isKazoo = parsed.format === 'kazoo';
    this.recipe = new Recipe(client, path, parsed);
    this.path = path;
    // kazoo's readers take a node with its lock name for a writer's, so such a node has to wait for them too.
    this.lockNames = [LOCK_NAME, KAZOO_LOCK_NAME, ...(isKazoo ? [KAZOO_READ_LOCK_NAME] : [])];
    this.spec = fifoSpec(path, isKazoo ? KAZOO_LOCK_NAME : LOCK_NAME, this.lockNames, parsed);
  }

  /**
   * Waits until the lock is acquired. A waiter keeps its position across a connection loss, and leaves the queue if the
   * call fails. It joins the queue again if its node is deleted or a renewing client replaces its session.
   * @param options `timeoutMs` limits the wait for other holders and for a connection, so a free lock is acquired even if
   * that takes longer. With 0, the call does not wait at all. For a strict limit, use `signal`. With `within`, a
   * function can acquire the lock whether or not its caller already holds it.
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
   * @throws {InvalidArgumentError} (as a rejection) if `within` is a handle of another lock or another client
   * @throws {KeeperException} the reason of `within.signal`, if that lock may have been lost
   */
  async acquire(options: AcquireOptions = {}): Promise<HeldLock> {
    checkOptions('the options of acquire', options, ACQUIRE_OPTIONS);
    const { within, ...limits } = options;
    const outer = resolveOuterLock(this.recipe, ['mutex'], within);
    if (outer) return reenterLock(outer, 'acquire', limits);
    return acquireHeldLock(this.recipe, 'mutex', this.spec, 'acquire', limits);
  }

  /**
   * Acquires the lock if it is free, or becomes free within `timeoutMs` (default: 0).
   * @returns null if the lock was not acquired
   * @throws {OperationError} ConnectionLoss if the timeout is 0 and the client is disconnected; otherwise see `acquire`
   */
  tryAcquire(options: AcquireOptions = {}): Promise<HeldLock | null> {
    return nullOnTimeout(options, (limited) => this.acquire(limited));
  }

  /** Returns the `holder` of each contender, in queue order. The first holds the lock, or is about to acquire it. */
  contenders(limits: CallOptions = {}): Promise<string[]> {
    const { recipe, path, lockNames } = this;
    return recipe.inspect('contenders', limits, (session, signal) => readContenders(session, path, lockNames, signal));
  }
}
