/** The handle that represents a held lock, shared by all lock recipes and leader election. */

import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { acquireLock, type LockNode, type LockSpec } from '#21-distributed-lock/lock-internals.js';
import { runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';

/**
 * Joins the lock's queue and waits until the lock is acquired.
 * @param operation the operation name to report in errors
 */
export async function acquireHeldLock(
  client: ZooKeeper,
  lockSpec: LockSpec,
  operation: string,
  limits: CallOptions,
): Promise<HeldLock> {
  const call = { operation, path: lockSpec.directory };
  return new HeldLock(await runWithLimits(client, call, limits, (signal) => acquireLock(client, lockSpec, signal)));
}

/**
 * Validates the `within` option of a reentrant acquisition.
 * @returns `within`, or null if it is undefined or already released
 * @throws {InvalidArgumentError} if `within` is not a lock on `path`
 */
export function resolveOuterLock(path: string, within: HeldLock | undefined): HeldLock | null {
  if (within === undefined) return null;
  if (!within?.path?.startsWith(`${path}/`))
    throw new InvalidArgumentError(`the within option must be a lock held on ${path}`);
  return within.isReleased ? null : within;
}

/**
 * A handle to an acquired lock. It is valid until it is released or its `signal` is aborted. With `await using`, it is
 * released at the end of the scope.
 *
 * A distributed lock alone cannot guarantee mutual exclusion: the holder may pause for longer than its session timeout
 * and then resume, unaware that it has lost the lock. To be safe, send `token` with every write, and have the protected
 * resource reject any token lower than the highest it has seen.
 */
export class HeldLock implements AsyncDisposable {
  private readonly lockNode: LockNode;
  private readonly holdCount: { count: number };
  private wasReleased = false;

  /** @param outer for a reentrant acquisition, the handle that already holds `lockNode` */
  constructor(lockNode: LockNode, outer?: HeldLock) {
    this.lockNode = lockNode;
    this.holdCount = outer?.holdCount ?? { count: 0 };
    this.holdCount.count++;
  }

  /** The fencing token: every later holder of the lock gets a higher one. It is the zxid that created the lock node. */
  get token(): bigint {
    return this.lockNode.token;
  }

  /**
   * Aborted as soon as another client may hold the lock: on connection loss, session expiration, deletion of the lock
   * node, or the final release. It stays aborted after a reconnect. Pass it to any work that requires the lock.
   *
   * Reading this property rechecks the session, so `lock.signal.aborted` is up to date even right after a long process
   * pause.
   */
  get signal(): AbortSignal {
    return this.lockNode.signal;
  }

  /** The path of the ephemeral node that represents this lock. */
  get path(): string {
    return this.lockNode.path;
  }

  /** Whether `release()` has been called on this handle. */
  get isReleased(): boolean {
    return this.wasReleased;
  }

  /**
   * Acquires the same lock reentrantly. The lock is held until every handle has been released.
   * @throws {KeeperException} the reason of `signal`, if the lock may have been lost
   */
  again(): HeldLock {
    this.signal.throwIfAborted();
    return new HeldLock(this.lockNode, this);
  }

  /**
   * Releases this handle. Releasing the last handle deletes the lock node, retrying across connection loss, and
   * resolves once the node is gone. Idempotent.
   */
  async release(): Promise<void> {
    if (this.wasReleased) return;
    this.wasReleased = true;
    if (--this.holdCount.count === 0) await this.lockNode.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
