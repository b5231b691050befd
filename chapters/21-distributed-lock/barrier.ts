/**
 * The barrier recipe: clients block for as long as a znode exists. Interoperates with the barriers of Curator and
 * kazoo.
 *
 * @apache curator.DistributedBarrier
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { type CallOptions, pickLimits } from '#10-client-cnxn/requests/call-limits.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { ANY_VERSION, type ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { readCurrentStat, syncUnlessReadOnly } from '#13-curator/retries/catch-up.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { untilDeadline, type WaitLimits } from '#21-distributed-lock/support/deadline.js';
import { Recipe } from '#21-distributed-lock/support/recipe.js';
import { RECIPE_OPTIONS, type RecipeOptions } from '#21-distributed-lock/support/recipe-options.js';
import { abortable, trackWrite, type WriteStatus } from '#21-distributed-lock/support/run-with-limits.js';

/**
 * A distributed barrier. While it is set, `Barrier.wait` blocks in every process that uses the same path.
 * @example
 * ```ts
 * const barrier = new Barrier(client, '/migration');
 * await barrier.set();
 * // in other processes: await new Barrier(client, '/migration').wait();
 * await barrier.remove();
 * ```
 */
export class Barrier {
  private readonly recipe: Recipe;
  /** Resolves when all earlier calls to `set` and `remove` have ended, so that later calls see their effect. */
  private writeChain: Promise<unknown> = Promise.resolve();

  /**
   * @param path the znode whose existence represents the barrier
   * @throws {InvalidArgumentError} if `path` or an option is invalid
   */
  constructor(client: ZooKeeper, path: string, options: RecipeOptions = {}) {
    checkOptions('the options of Barrier', options, RECIPE_OPTIONS);
    this.recipe = new Recipe(client, path, options);
  }

  /**
   * Sets the barrier, creating missing parents. The node is persistent, so it outlives this client's session.
   * Idempotent. A retry after a lost reply sets the barrier again if another client has removed it meanwhile.
   * @throws {InvalidArgumentError} (as a rejection) if the node exists and has had children
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   */
  set(limits: CallOptions = {}): Promise<void> {
    const { path } = this.recipe;
    return this.write('set', limits, async (session, signal, status) => {
      const stat = await readCurrentStat(session, path, signal);
      if (!stat) await trackWrite([status], () => session.ensurePath(path, { signal }));
      // The server would remove a container by itself, and `remove` cannot delete a node with children.
      else if (stat.cversion > 0)
        throw new InvalidArgumentError(`${path} has had children; give the barrier a path of its own`);
    });
  }

  /**
   * Removes the barrier, which unblocks all waiters. Does nothing if the barrier is not set.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   */
  remove(limits: CallOptions = {}): Promise<void> {
    const { path } = this.recipe;
    let czxid: bigint | undefined;
    return this.write('remove', limits, async (session, signal, status) => {
      const current = await readCzxid(session, path, signal);
      czxid ??= current;
      // A retry after a lost reply must not remove a barrier that has been set again since.
      if (current === undefined || current !== czxid) return;
      await trackWrite([status], () => session.delete(path, ANY_VERSION, { signal }).catch(ignoreNoNode));
    });
  }

  /**
   * Waits until the barrier is removed, or resolves at once if it is not set. A waiter that has found it set is
   * released even if the barrier is set again immediately afterward.
   * @throws {OperationError} RequestTimeout if `timeoutMs` elapses; SessionExpired if the session expires or the client
   * is closed
   * @throws {AbortError} if `signal` is aborted
   */
  async wait(limits: CallOptions = {}): Promise<void> {
    const { recipe, writeChain } = this;
    // Outlives a session, so that the next one can tell a barrier that has been set again.
    let czxid: bigint | undefined;
    await recipe.wait('wait', limits, async (session, waitLimits) => {
      const { signal } = waitLimits;
      await abortable(writeChain, signal);
      const read = () => Promise.all([syncUnlessReadOnly(session, signal), session.exists(recipe.path, { signal })]);
      const [, stat] = await withRetry(session, read, signal);
      if (stat === null) return true;
      czxid ??= stat.czxid;
      return waitForDeletion(session, recipe.path, waitLimits, czxid);
    });
  }

  private write(
    operation: string,
    limits: CallOptions,
    attempt: (session: ZooKeeper, signal: AbortSignal, status: WriteStatus) => Promise<void>,
  ): Promise<void> {
    const previous = this.writeChain;
    const written = this.recipe.run(operation, pickLimits(limits), async (session, signal, status) => {
      await abortable(previous, signal);
      await withRetry(session, () => attempt(session, signal, status), signal);
    });
    this.writeChain = written.catch(() => {}).then(() => previous);
    return written;
  }
}

/**
 * Waits until the node is deleted, or resolves at once if it does not exist.
 * @param maxCzxid a node that was created later is a successor of the awaited one
 * @returns null if the node still exists at the deadline
 */
export function waitForDeletion(
  session: ZooKeeper,
  path: string,
  limits: WaitLimits,
  maxCzxid: bigint,
): Promise<true | null> {
  return untilDeadline<true>(limits, async (signal, onBlocked) => {
    const isGone = async (): Promise<boolean> => {
      const stat = await withRetry(session, () => session.exists(path, { signal }), signal);
      return !stat || stat.czxid > maxCzxid;
    };
    for await (const { type } of session.changes(path, { signal })) {
      if (type === 'NodeDeleted' || (await isGone())) return true;
      onBlocked();
    }
    // The stream ended because the client was closed. This call throws the matching error.
    await isGone();
    return true;
  });
}

/** @returns undefined if the node is missing, or `NO_ZXID` if it is unreadable, which does not prevent its deletion */
async function readCzxid(session: ZooKeeper, path: string, signal: AbortSignal): Promise<bigint | undefined> {
  try {
    return (await readCurrentStat(session, path, signal))?.czxid;
  } catch (error) {
    if (hasErrorCode(error, ErrorCode.NoAuth)) return NO_ZXID;
    throw error;
  }
}
