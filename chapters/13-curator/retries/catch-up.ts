/**
 * Reads for a decision that no write confirms. A server answers reads from its own replica, which can lag behind a write
 * that another client has already completed, or that this client has made in its previous session.
 */
import type { Stat } from '#05-jute/records/data.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';

/** Waits until the session's server has applied every write that was complete at the call. */
export const catchUp = (session: ZooKeeper, signal: AbortSignal): Promise<void> =>
  withRetry(session, () => syncUnlessReadOnly(session, signal), signal);

/** A read-only server cannot catch up, and an application that accepts one accepts stale data. */
export async function syncUnlessReadOnly(session: ZooKeeper, signal: AbortSignal): Promise<void> {
  if (session.state !== 'ConnectedReadOnly') await session.sync('/', { signal });
}

/** Like `exists`, but never stale. Makes one attempt. */
export async function readCurrentStat(session: ZooKeeper, path: string, signal?: AbortSignal): Promise<Stat | null> {
  const [, stat] = await Promise.all([session.sync(path, { signal }), session.exists(path, { signal })]);
  return stat;
}
