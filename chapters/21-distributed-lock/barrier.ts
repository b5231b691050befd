/**
 * A node that holds programs up as long as it is there. Programs with Curator and kazoo share it.
 *
 * @apache curator.DistributedBarrier
 */
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { guaranteedDelete, withRetry } from '#13-curator/retry-loop.js';
import { runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';

/**
 * Holds programs up until somebody lets them go on.
 * @example
 * ```ts
 * const barrier = new Barrier(client, '/migration');
 * await barrier.set();
 * // in other programs: await new Barrier(client, '/migration').wait();
 * await barrier.remove();
 * ```
 */
export class Barrier {
  private readonly client: ZooKeeper;
  private readonly path: string;

  /** @throws {InvalidArgumentError} */
  constructor(client: ZooKeeper, path: string) {
    this.client = client;
    this.path = checkedPath(path);
  }

  /** From now on, who comes has to wait. It stays when this program ends. Harmless when it is set already. */
  async set(): Promise<void> {
    await withRetry(this.client, () => this.client.ensurePath(this.path));
  }

  /** Lets all go on. Harmless when there is none. */
  async remove(): Promise<void> {
    await guaranteedDelete(this.client, this.path);
  }

  /**
   * Waits until there is no barrier, or it was removed for a moment.
   * @throws {OperationError} RequestTimeout; SessionExpired
   * @throws {AbortError}
   */
  async wait(limits: CallOptions = {}): Promise<void> {
    checkOptions('the options of wait', limits, CALL_OPTIONS);
    const { client, path } = this;
    await runWithLimits(client, { operation: 'wait', path }, limits, async (signal) => {
      const barrierExists = () => withRetry(client, () => client.exists(path, { signal }), signal);
      for await (const { type } of client.changes(path, { signal })) {
        if (type === 'NodeDeleted' || !(await barrierExists())) return;
      }
      // The client was closed, and says so.
      await barrierExists();
    });
  }
}
