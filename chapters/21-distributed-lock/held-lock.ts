/** What somebody has who has a lock. */

import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { acquireLock, type LockNode, type LockSpec } from '#21-distributed-lock/lock-internals.js';
import { runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';

/**
 * Waits in line until it is the turn of this one.
 * @param operation what the errors call it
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
 * @param within what a caller says that it has
 * @returns null when it has nothing, or has released it
 * @throws {InvalidArgumentError} when it is another lock than that of `path`
 */
export function resolveOuterLock(path: string, within: HeldLock | undefined): HeldLock | null {
  if (within === undefined) return null;
  if (!within?.path?.startsWith(`${path}/`)) throw new InvalidArgumentError(`within is no lock of ${path}`);
  return within.isReleased ? null : within;
}

/**
 * A lock that is held, until it is released or may be lost.
 *
 * No lock can promise that nobody else has it: a program may be stopped for longer than its session lasts, and go on as if
 * nothing had happened. So what the lock protects should take the `token` along with each change, and refuse one that is lower
 * than the highest it has seen.
 */
export class HeldLock implements AsyncDisposable {
  private readonly lockNode: LockNode;
  private readonly holdCount: { count: number };
  private wasReleased = false;

  /** @param outer one that has the same place */
  constructor(lockNode: LockNode, outer?: HeldLock) {
    this.lockNode = lockNode;
    this.holdCount = outer?.holdCount ?? { count: 0 };
    this.holdCount.count++;
  }

  /** The fencing token: whoever gets the lock later has a higher one. It is the zxid at which the node was created. */
  get token(): bigint {
    return this.lockNode.token;
  }

  /**
   * Is aborted as soon as somebody else may have the lock: for all that is only done with the lock. Who looks at
   * `lock.signal.aborted` is told how it is now, also right after a long pause of the program.
   */
  get signal(): AbortSignal {
    return this.lockNode.signal;
  }

  /** The node that stands for it. */
  get path(): string {
    return this.lockNode.path;
  }

  get isReleased(): boolean {
    return this.wasReleased;
  }

  /**
   * Has the same lock once more, to be released on its own.
   * @throws {KeeperException} the signal's reason: it may be lost
   */
  again(): HeldLock {
    this.signal.throwIfAborted();
    return new HeldLock(this.lockNode, this);
  }

  /** Lets the next one have it. @returns when its node is gone. Harmless when it was released before */
  async release(): Promise<void> {
    if (this.wasReleased) return;
    this.wasReleased = true;
    if (--this.holdCount.count === 0) await this.lockNode.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
