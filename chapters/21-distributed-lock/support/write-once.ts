/**
 * Exactly-once writes. If the connection is lost before the reply arrives, a write may or may not have been applied,
 * and the data alone does not always tell which: a counter that reads 8 may have been set to 8 by another client.
 *
 * The same transaction therefore also creates a marker: an ephemeral node with a unique name. After a connection loss,
 * the marker exists if and only if the write was applied. The marker is deleted afterward.
 */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import type { Step } from '#10-client-cnxn/requests/multi-steps.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { randomUuid } from '#13-curator/protected-create.js';
import { retry } from '#13-curator/retry.js';
import { guaranteedDelete } from '#13-curator/retry-loop.js';
import { makePath } from '#21-distributed-lock/lock-internals.js';
import type { WriteStatus } from '#21-distributed-lock/support/run-with-limits.js';

/** The maximum delay between retries after a connection loss. */
export const MAX_BACKOFF_MS = 1000;

/**
 * Applies `steps` atomically and exactly once, retrying across any number of connection losses.
 * @param directory the parent of the temporary marker node
 * @param writeStatus updated with what is known about the outcome
 * @throws {OperationError} (as a rejection) any error from `multi`. Its outcome is unknown only if the session was
 * lost.
 */
export async function writeOnce(
  client: ZooKeeper,
  directory: string,
  steps: readonly Step[],
  writeStatus: WriteStatus,
  signal: AbortSignal,
): Promise<void> {
  const path = makePath(directory, `_c_${randomUuid(client.world.random)}`);
  const write = async (): Promise<void> => {
    await client.multi([...steps, { op: 'create', path, mode: CreateMode.ephemeral }], { signal });
  };
  const find = async () => ((await client.exists(path, { signal })) ? { result: undefined } : null);
  writeStatus.isSent = true;
  writeStatus.outcome = 'unknown';
  try {
    await retry(client, write, { find, signal, maxPauseMs: MAX_BACKOFF_MS });
  } catch (error) {
    if (error instanceof OperationError) writeStatus.outcome = error.outcome;
    throw error;
  } finally {
    if (writeStatus.outcome === 'unknown') {
      // No need to wait: at the latest, the marker is deleted with the session.
      guaranteedDelete(client, path).catch(() => {});
    }
  }
}
