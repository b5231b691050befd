/**
 * What recipes do when a connection is lost: what they ask for may be done twice, and somebody relies on it that they go on.
 *
 * @apache curator.RetryLoop
 */
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { retry } from '#13-curator/retry.js';

/** Short, since others wait for whoever has a lock. Not 0, lest all come at once to the next server. */
const MAX_BACKOFF_MS = 100;

/**
 * Does something, and does it again when it fails for a reason that passes, as long as there is a session.
 * @param run may be done twice; may be several requests
 * @throws what `run` is rejected with; {AbortError} when `signal` is aborted
 */
export const withRetry = <T>(client: ZooKeeper, run: () => Promise<T>, signal?: AbortSignal): Promise<T> =>
  retry(client, run, { isRepeatable: true, maxPauseMs: MAX_BACKOFF_MS, signal });

/**
 * Deletes a node, however often the connection breaks. It is no error when it is gone already.
 * @throws {OperationError} the server refuses it; SessionExpired: what is ephemeral is gone then, too
 * @apache curator.DeleteBuilder.guaranteed
 */
export async function guaranteedDelete(client: ZooKeeper, path: string): Promise<void> {
  await withRetry(client, () => client.delete(path)).catch(ignoreNoNode);
}

/** For `catch`, where a node need not be there. @returns null when it is not */
export function ignoreNoNode(error: unknown): null {
  if (hasErrorCode(error, ErrorCode.NoNode)) return null;
  throw error;
}

export const hasErrorCode = (error: unknown, code: ErrorCode): boolean =>
  error instanceof KeeperException && error.code === code;
