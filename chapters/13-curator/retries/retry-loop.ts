/**
 * The retry policy for recipes. Their requests are idempotent and other clients depend on their progress, so they retry
 * for as long as the session lives.
 *
 * @apache curator.RetryLoop
 */
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { trackCleanup } from '#13-curator/retries/cleanups.js';
import { retryLoop } from '#13-curator/retry.js';

// The starters of labs 0, 21 and 22 import it from here.
export { hasErrorCode };

/** Short, because other clients may be waiting for a lock. Not 0, to avoid a thundering herd on the next server. */
const MAX_BACKOFF_MS = 100;

/**
 * Runs an operation and retries it after transient errors for as long as the session lives.
 * @param run must be idempotent; may make several requests
 * @throws the first non-transient error of `run`, or an `AbortError` if `signal` is aborted
 */
export const withRetry = <T>(client: ZooKeeper, run: () => Promise<T>, signal?: AbortSignal): Promise<T> =>
  retryLoop(client, () => run(), { isIdempotent: true, maxDelayMs: MAX_BACKOFF_MS, signal });

/**
 * Deletes a node, retrying across connection losses. Succeeds if the node is already gone.
 * @throws {OperationError} if the server refuses the delete; or SessionExpired, in which case an ephemeral node is
 * deleted anyway
 * @apache curator.DeleteBuilder.guaranteed
 */
export async function guaranteedDelete(client: ZooKeeper, path: string): Promise<void> {
  await trackCleanup(client, withRetry(client, () => client.delete(path)).catch(ignoreNoNode));
}
