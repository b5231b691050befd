/**
 * Writes that are not made twice. When the connection breaks before the answer, the write may have been made or not, and of
 * some writes nothing tells it afterwards: a counter that stands at 8 may have been set to 8 by somebody else.
 *
 * So the same transaction leaves a receipt, an ephemeral node with a name that nobody else has. Who has no answer looks for
 * the receipt: it is there if all the rest was done, too. Then it is deleted.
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

/** The longest pause after a lost connection. */
export const MAX_BACKOFF_MS = 1000;

/**
 * Does several things, all or none, and once, however often the connection breaks meanwhile.
 * @param directory where the receipt is for a moment
 * @param writeStatus is told what is known of it
 * @throws {OperationError} (as a rejection) what `multi` is rejected with. Only when the session is lost, the outcome is unknown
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
      // Nobody waits for it: it goes with the session at the latest.
      guaranteedDelete(client, path).catch(() => {});
    }
  }
}
