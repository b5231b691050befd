/**
 * Exactly-once writes. If the connection is lost before the reply arrives, a write may or may not have been applied,
 * and the data alone does not always tell which: a counter that reads 8 may have been set to 8 by another client.
 *
 * The same transaction therefore also creates a marker, a node with a unique name. The transaction can then be sent
 * again, because it fails if the marker exists. The marker is deleted afterward.
 *
 * A marker is normally ephemeral. A renewing client needs it in its next session, so it creates a persistent one, and
 * deletes those that crashed clients have left behind.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { MultiException, OperationError } from '#10-client-cnxn/client-errors.js';
import type { Op } from '#10-client-cnxn/requests/multi-steps.js';
import { withSessionRenewal } from '#10-client-cnxn/session/session-renewal.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { randomUuid } from '#13-curator/protected-create.js';
import { guaranteedDelete, withRetry } from '#13-curator/retries/retry-loop.js';
import { retry } from '#13-curator/retry.js';
import { makePath } from '#21-distributed-lock/lock-internals.js';
import type { Recipe } from '#21-distributed-lock/support/recipe.js';
import { trackWrite, type WriteStatus } from '#21-distributed-lock/support/run-with-limits.js';

/** The maximum delay between retries after a connection loss. */
export const MAX_BACKOFF_MS = 1000;

/** A persistent marker of this age counts as abandoned. Its writer relies on it for half as long. */
const MARKER_LIFETIME_MS = 24 * 3600 * 1000;
export const MARKER_NAME = /^_c_[0-9a-f-]{36}$/;

/** The recipes that have looked for abandoned markers, which each does once. */
const cleanedRecipes = new WeakSet<Recipe>();

/**
 * Applies `steps` atomically and exactly once, across any number of connection losses and session renewals.
 * @param recipe its node is the parent of the marker
 * @param writeStatuses one for each caller whose change is among the steps, updated with what is known about the outcome
 * @param onSent called each time that the transaction has been sent
 * @throws {OperationError} (as a rejection) any error from `multi`
 */
export async function writeOnce(
  recipe: Recipe,
  steps: readonly Op[],
  writeStatuses: readonly WriteStatus[],
  signal: AbortSignal,
  onSent: (session: ZooKeeper) => void,
): Promise<void> {
  const { client } = recipe;
  const { clock, random } = client.world;
  const isRenewing = client.willRenew;
  const path = makePath(recipe.path, `_c_${randomUuid(random)}`);
  const marker: Op = { op: 'create', path, mode: isRenewing ? CreateMode.persistent : CreateMode.ephemeral };
  const deadlineMs = clock.monotonicMs() + MARKER_LIFETIME_MS / 2;
  const mayBeApplied = (): boolean => writeStatuses.some(({ outcome }) => outcome === 'unknown');
  const send = async (session: ZooKeeper): Promise<void> => {
    try {
      const write = trackWrite(writeStatuses, () => recipe.withAcl(session).multi([...steps, marker], { signal }));
      onSent(session);
      await write;
    } catch (error) {
      if (!(error instanceof MultiException && mayBeApplied())) throw error;
      if (await session.exists(path, { signal })) return;
      for (const status of writeStatuses) status.outcome = 'notDone';
      throw error;
    }
  };
  const sendInSession = (session: ZooKeeper): Promise<void> => {
    if (mayBeApplied() && clock.monotonicMs() > deadlineMs) throw tooLateError(recipe.path);
    return retry(session, () => send(session), { isIdempotent: true, maxDelayMs: MAX_BACKOFF_MS, signal });
  };
  try {
    await withSessionRenewal(client, sendInSession, { signal });
  } finally {
    // No need to wait: a marker blocks no other client.
    if (mayBeApplied()) withSessionRenewal(client, (session) => guaranteedDelete(session, path)).catch(() => {});
  }
  if (isRenewing && !cleanedRecipes.has(recipe))
    withRetry(client, () => deleteAbandonedMarkers(recipe)).catch(() => {});
}

const tooLateError = (path: string): OperationError =>
  new OperationError(
    ErrorCode.RequestTimeout,
    { operation: 'multi', path, isSent: true, outcome: 'unknown' },
    'the outage lasted too long to find out whether the write was applied',
  );

async function deleteAbandonedMarkers(recipe: Recipe): Promise<void> {
  cleanedRecipes.add(recipe);
  const { client } = recipe;
  for (const name of (await client.getChildren(recipe.path)).children.filter((child) => MARKER_NAME.test(child))) {
    const path = makePath(recipe.path, name);
    const stat = await client.exists(path);
    if (stat && stat.ctime < client.world.clock.wallMs() - MARKER_LIFETIME_MS) await guaranteedDelete(client, path);
  }
}
