/**
 * The barrier recipe: clients block for as long as a znode exists. Interoperates with the barriers of Curator and
 * kazoo.
 *
 * @apache curator.DistributedBarrier
 */
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { guaranteedDelete, withRetry } from '#13-curator/retry-loop.js';
import { runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';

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
  private readonly client: ZooKeeper;
  private readonly path: string;

  /**
   * @param path the znode whose existence represents the barrier
   * @throws {InvalidArgumentError} if `path` is not a valid znode path
   */
  constructor(client: ZooKeeper, path: string) {
    this.client = client;
    this.path = checkedPath(path);
  }

  /**
   * Sets the barrier, creating missing parents. The node is persistent, so it outlives this client's session.
   * Idempotent.
   */
  async set(): Promise<void> {
    await withRetry(this.client, () => this.client.ensurePath(this.path));
  }

  /** Removes the barrier, which unblocks all waiters. Does nothing if the barrier is not set. */
  async remove(): Promise<void> {
    await guaranteedDelete(this.client, this.path);
  }

  /**
   * Waits until the barrier is removed, or resolves at once if it is not set. A connected waiter is released even if
   * the barrier is set again immediately afterward.
   * @throws {OperationError} RequestTimeout if `timeoutMs` elapses; SessionExpired if the session expires or the client
   * is closed
   * @throws {AbortError} if `signal` is aborted
   */
  async wait(limits: CallOptions = {}): Promise<void> {
    checkOptions('the options of wait', limits, CALL_OPTIONS);
    const { client, path } = this;
    await runWithLimits(client, { operation: 'wait', path }, limits, async (signal) => {
      const barrierExists = () => withRetry(client, () => client.exists(path, { signal }), signal);
      for await (const { type } of client.changes(path, { signal })) {
        if (type === 'NodeDeleted' || !(await barrierExists())) return;
      }
      // The stream ended because the client was closed. This call throws the matching error.
      await barrierExists();
    });
  }
}
