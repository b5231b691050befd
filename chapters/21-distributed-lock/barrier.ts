/**
 * The barrier recipe: clients block for as long as a znode exists. Interoperates with the barriers of Curator and
 * kazoo.
 *
 * @apache curator.DistributedBarrier
 */
import { type CallOptions, pickLimits } from '#10-client-cnxn/requests/call-limits.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { ANY_VERSION, type ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { ignoreNoNode, withRetry } from '#13-curator/retry-loop.js';
import { Recipe } from '#21-distributed-lock/support/recipe.js';
import { RECIPE_OPTIONS, type RecipeOptions } from '#21-distributed-lock/support/recipe-options.js';
import { trackWrite } from '#21-distributed-lock/support/run-with-limits.js';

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
   * Idempotent.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   */
  set(limits: CallOptions = {}): Promise<void> {
    return this.write('set', limits, (session, signal) => session.ensurePath(this.recipe.path, { signal }));
  }

  /**
   * Removes the barrier, which unblocks all waiters. Does nothing if the barrier is not set.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   */
  remove(limits: CallOptions = {}): Promise<void> {
    return this.write('remove', limits, (session, signal) =>
      session.delete(this.recipe.path, ANY_VERSION, { signal }).catch(ignoreNoNode),
    );
  }

  /**
   * Waits until the barrier is removed, or resolves at once if it is not set. A connected waiter is released even if
   * the barrier is set again immediately afterward.
   * @throws {OperationError} RequestTimeout if `timeoutMs` elapses; SessionExpired if the session expires or the client
   * is closed
   * @throws {AbortError} if `signal` is aborted
   */
  wait(limits: CallOptions = {}): Promise<void> {
    return this.recipe.run('wait', limits, (session, signal) => waitForDeletion(session, this.recipe.path, signal));
  }

  private write(
    operation: string,
    limits: CallOptions,
    request: (session: ZooKeeper, signal: AbortSignal) => Promise<unknown>,
  ): Promise<void> {
    return this.recipe.run(operation, pickLimits(limits), (session, signal, status) =>
      withRetry(session, () => trackWrite([status], () => request(session, signal)), signal),
    );
  }
}

/** Waits until the node is deleted, or resolves at once if it does not exist. */
export async function waitForDeletion(session: ZooKeeper, path: string, signal: AbortSignal): Promise<void> {
  const nodeExists = () => withRetry(session, () => session.exists(path, { signal }), signal);
  for await (const { type } of session.changes(path, { signal })) {
    if (type === 'NodeDeleted' || !(await nodeExists())) return;
  }
  // The stream ended because the client was closed. This call throws the matching error.
  await nodeExists();
}
