/** The handle that represents a held lock, shared by all lock recipes and leader election. */

import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions, pickLimits } from '#10-client-cnxn/requests/call-limits.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { LockNode } from '#21-distributed-lock/lock-internals.js';
import { type ContenderSpec, contend } from '#21-distributed-lock/support/contenders.js';
import type { Recipe } from '#21-distributed-lock/support/recipe.js';
import { runWithLimits, waitForCleanup } from '#21-distributed-lock/support/run-with-limits.js';

export type LockKind = 'mutex' | 'read lock' | 'write lock' | 'lease' | 'leadership' | 'queue item';

/** One acquisition of a lock, shared by all of its reentrant handles. */
export class Grant {
  readonly recipe: Recipe;
  readonly kind: LockKind;
  readonly lockNode: LockNode;
  readonly token: bigint;
  readonly session: ZooKeeper;
  holdCount = 0;

  constructor(recipe: Recipe, kind: LockKind, lockNode: LockNode, token: bigint = lockNode.token) {
    this.recipe = recipe;
    this.kind = kind;
    this.lockNode = lockNode;
    this.token = token;
    this.session = recipe.client.currentSession;
  }
}

/**
 * Joins the lock's queue and waits until the lock is acquired.
 * @param operation the operation name to report in errors
 */
export function acquireHeldLock(
  recipe: Recipe,
  kind: LockKind,
  spec: ContenderSpec,
  operation: string,
  limits: CallOptions,
): Promise<HeldLock> {
  return recipe.acquire(operation, limits, async (session, waitLimits) => {
    const lockNode = await contend(session, spec, waitLimits);
    return lockNode && new HeldLock(new Grant(recipe, kind, lockNode));
  });
}

/**
 * Validates the `within` option of a reentrant acquisition.
 * @returns `within`, or null if it is undefined or already released
 * @throws {InvalidArgumentError} unless `within` is a lock of one of these kinds, with the recipe's path and client
 */
export function resolveOuterLock(
  { client, path }: Recipe,
  kinds: readonly LockKind[],
  within: HeldLock | undefined,
): HeldLock | null {
  if (within === undefined) return null;
  const invalid = (problem: string): InvalidArgumentError =>
    new InvalidArgumentError(`the within option must be a lock held on ${path}, but ${problem}`);
  if (!(within instanceof HeldLock)) throw invalid('it is not a lock handle');
  const { recipe, kind, session } = within.grant;
  if (recipe.path !== path) throw invalid(`it belongs to ${recipe.path}`);
  if (!kinds.includes(kind)) throw invalid(`its kind is ${kind}, not ${kinds.join(' or ')}`);
  // The same path can name another node for another client, which may have another chroot or ensemble.
  if (recipe.client !== client && session !== client.currentSession) throw invalid('it belongs to another client');
  return within.isReleased ? null : within;
}

/** Acquires `outer` again without waiting. Like any other acquisition, this fails if `signal` is already aborted. */
export function reenterLock(outer: HeldLock, operation: string, { signal }: CallOptions): Promise<HeldLock> {
  const { client, path } = outer.grant.recipe;
  return runWithLimits(client, { operation, path }, { signal }, async (aborted) => {
    aborted.throwIfAborted();
    return outer.reenter();
  });
}

/**
 * A handle to an acquired lock. Stop using it once its `signal` is aborted. With `await using`, it is
 * released at the end of the scope.
 *
 * A distributed lock alone cannot guarantee mutual exclusion: the holder may pause for longer than its session timeout
 * and then resume, unaware that it has lost the lock. To be safe, send `token` with every write, and have the protected
 * resource reject any token lower than the highest it has seen.
 */
export class HeldLock implements AsyncDisposable {
  /** @internal */
  readonly grant: Grant;
  private wasReleased = false;

  /** @internal */
  constructor(grant: Grant) {
    this.grant = grant;
    grant.holdCount++;
  }

  /** The fencing token: every later holder of the lock gets a higher one. It is the zxid that created the lock node. */
  get token(): bigint {
    return this.grant.token;
  }

  /**
   * Aborted when the client detects a connection loss, the end of its session or the deletion of the lock node, and on
   * the final release. It stays aborted after a reconnect. Pass it to any work that requires the lock.
   *
   * Another client may hold the lock before then. A server that is partitioned from its leader keeps answering for
   * `syncLimit` ticks, so use a session timeout of at least 1.5 × (`syncLimit` + 1) × `tickTime`. Only `token` protects
   * against every delay.
   *
   * Reading this property rechecks the session, so `lock.signal.aborted` is up to date even right after a long process
   * pause.
   */
  get signal(): AbortSignal {
    return this.grant.lockNode.signal;
  }

  /** The path of the ephemeral node that represents this lock. */
  get path(): string {
    return this.grant.lockNode.path;
  }

  /** Whether `release()` has been called on this handle. */
  get isReleased(): boolean {
    return this.wasReleased;
  }

  /**
   * Acquires the same lock reentrantly. The lock is held until every handle has been released.
   * @throws {KeeperException} the reason of `signal`, if the lock may have been lost
   */
  reenter(): HeldLock {
    this.signal.throwIfAborted();
    return new HeldLock(this.grant);
  }

  /**
   * Releases this handle. Releasing the last handle deletes the lock node, retrying across connection loss, and
   * resolves once the node is gone. Later calls do nothing.
   * @param options limit only the wait. The handle is released in any case, and the deletion continues in the background.
   * @throws {OperationError} RequestTimeout
   * @throws {AbortError} if `signal` is aborted
   */
  async release(options: CallOptions = {}): Promise<void> {
    const limits = pickLimits(options);
    checkOptions('the options of release', limits, CALL_OPTIONS);
    if (this.wasReleased) return;
    this.wasReleased = true;
    const { grant } = this;
    if (--grant.holdCount === 0) await waitForCleanup(grant.recipe, 'release', limits, grant.lockNode.release());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
