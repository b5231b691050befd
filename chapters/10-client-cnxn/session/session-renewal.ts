/** Runs work that belongs to one session on a client that may have many; see `ConnectOptions.renewSession`. */
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions, withinLimits } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { aFunction } from '#runtime/option-validation.js';

/**
 * Runs a function on the client's current session. If it fails because that session expired, and the client has
 * `renewSession`, it runs again on the next session. Between two sessions, it first waits for the next one.
 * @param run receives a client that is bound to one session, and a signal that is aborted when `limits` end the call.
 * It must be safe to repeat: an expiry deletes its ephemeral nodes, but not its other writes.
 * @param limits apply to the whole call, which rejects even if `run` ignores its signal
 * @example
 * ```ts
 * await withSessionRenewal(client, async (session, signal) => {
 *   const path = await session.create('/workers/w-', '', { mode: CreateMode.ephemeralSequential, signal });
 *   await session.setData(path, 'ready', ANY_VERSION, { signal });
 * });
 * ```
 * @throws any other error of `run`; SessionExpired or AuthFailed if the client has ended; RequestTimeout; `AbortError`
 */
export async function withSessionRenewal<T>(
  client: ZooKeeper,
  run: (session: ZooKeeper, signal: AbortSignal | undefined) => Promise<T>,
  limits: CallOptions = {},
): Promise<T> {
  checkArgument('the function to run', run, aFunction);
  checkOptions('withSessionRenewal options', limits, CALL_OPTIONS);
  const call = { operation: 'withSessionRenewal', path: undefined };
  return withinLimits(client.world, call, limits, async (limit) => {
    if (!client.willRenew) return run(client, limit);
    return runInSessions(client, (session) => run(session, limit), limit);
  });
}

/**
 * A series of sessions: those of a `ZooKeeper`, or of the clients that a function creates.
 * @internal
 */
export type SessionProvider = Pick<
  ZooKeeper,
  'world' | 'state' | 'status' | 'willRenew' | 'currentSession' | 'untilRenewed'
>;

/**
 * The loop of `withSessionRenewal`.
 * @param signal ends the wait for a new session
 * @internal
 */
export async function runInSessions<T>(
  provider: SessionProvider,
  run: (session: ZooKeeper) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  for (;;) {
    while (provider.willRenew && provider.status === 'lost') {
      await provider.untilRenewed(provider.currentSession, { signal });
    }
    const session = provider.currentSession;
    try {
      return await run(session);
    } catch (error) {
      if (!provider.willRenew || !isCausedByExpiry(error, session)) throw error;
    }
    await provider.untilRenewed(session, { signal });
  }
}

/** Whether an error, or the error that caused it, reports that this session has expired. */
export function isCausedByExpiry(error: unknown, session: ZooKeeper): boolean {
  const expiry = [error, (error as Error | null)?.cause].find(
    (candidate) => candidate instanceof KeeperException && candidate.code === ErrorCode.SessionExpired,
  );
  // A server can reply with SessionExpired just before it closes the connection.
  const isFromServer = expiry instanceof OperationError && expiry.isSent && expiry.outcome === 'notDone';
  return isFromServer || (expiry !== undefined && session.state === 'Expired');
}
