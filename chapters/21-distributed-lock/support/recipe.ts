/**
 * Runs the operations of a recipe. Each attempt works on a single session, and starts from the beginning if a directory
 * that it needs is deleted, or if a renewing client replaces the session.
 *
 * Invariant: an attempt that fails with NoNode or SessionExpired has no lasting effect, so it is safe to repeat.
 */

import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions, milliseconds } from '#10-client-cnxn/requests/call-limits.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import { checkedAcl, checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { withSessionRenewal } from '#10-client-cnxn/session/session-renewal.js';
import type { SessionStatus } from '#10-client-cnxn/session/session-status.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { catchUp } from '#13-curator/retries/catch-up.js';
import { pendingCleanups } from '#13-curator/retries/cleanups.js';
import { withAcl } from '#21-distributed-lock/support/client-view.js';
import { runWithDeadline, type WaitLimits } from '#21-distributed-lock/support/deadline.js';
import type { RecipeOptions } from '#21-distributed-lock/support/recipe-options.js';
import { abortable, runWithLimits, type WriteStatus } from '#21-distributed-lock/support/run-with-limits.js';
import { isOptionsObject, type OptionSchema } from '#runtime/option-validation.js';

/** Like `CALL_OPTIONS`, but a timeout of 0 is valid and means "do not wait for other clients". */
export const WAIT_OPTIONS: OptionSchema<CallOptions> = { ...CALL_OPTIONS, timeoutMs: milliseconds(0) };

/** @returns null if another client still blocks the attempt at the deadline */
export type Acquisition<T> = (session: ZooKeeper, limits: WaitLimits) => Promise<T | null>;

export class Recipe {
  readonly client: ZooKeeper;
  readonly path: string;
  private readonly acl: readonly ACL[] | undefined;

  /** @throws {InvalidArgumentError} if the path or the ACL is invalid */
  constructor(client: ZooKeeper, path: string, { acl }: RecipeOptions) {
    this.client = client;
    this.path = checkedPath(path);
    this.acl = acl && checkedAcl(acl);
  }

  /** Returns a view of `session` that creates nodes with the recipe's ACL. */
  withAcl(session: ZooKeeper): ZooKeeper {
    return withAcl(session, this.acl);
  }

  /**
   * Validates the caller's limits and runs an operation within them.
   * @param attempt must settle promptly once its signal is aborted
   */
  async run<T>(
    operation: string,
    limits: CallOptions,
    attempt: (session: ZooKeeper, signal: AbortSignal, writeStatus: WriteStatus) => Promise<T>,
  ): Promise<T> {
    checkOptions(`the options of ${operation}`, limits, CALL_OPTIONS);
    return runWithLimits(this.client, { operation, path: this.path }, limits, (signal, writeStatus) =>
      this.repeat((session) => attempt(session, signal, writeStatus), signal),
    );
  }

  /** Like `run`, for an operation that only reads. It sees every write that was complete at the call. */
  inspect<T>(
    operation: string,
    limits: CallOptions,
    read: (session: ZooKeeper, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    return this.run(operation, limits, async (session, signal) => {
      await catchUp(session, signal);
      return read(session, signal);
    });
  }

  /** Like `run`, but the timeout limits the wait for other clients, not the first attempt. */
  async wait<T>(operation: string, options: CallOptions, attempt: Acquisition<T>): Promise<T> {
    checkOptions(`the options of ${operation}`, options, CALL_OPTIONS);
    return runWithDeadline(this.client, { operation, path: this.path }, options, (limits) =>
      this.repeat((session) => attempt(session, limits), limits.signal),
    );
  }

  /** Like `wait`, but also accepts a timeout of 0, which waits neither for other clients nor for a connection. */
  async acquire<T>(operation: string, limits: CallOptions, acquisition: Acquisition<T>): Promise<T> {
    checkOptions(`the options of ${operation}`, limits, WAIT_OPTIONS);
    const attempt: Acquisition<T> = async (session, waitLimits) => {
      if (limits.timeoutMs !== undefined) await abortable(pendingCleanups(session), waitLimits.signal);
      return acquisition(session, waitLimits);
    };
    if (limits.timeoutMs !== 0) return this.wait(operation, limits, attempt);
    const call = { operation, path: this.path, isSent: false, outcome: 'notDone' } as const;
    const result = await runWithLimits(this.client, call, { signal: limits.signal }, (callerSignal) => {
      const session = this.withAcl(this.client.currentSession);
      const error = new OperationError(ErrorCode.ConnectionLoss, call, 'the client is not connected');
      return whileConnected(this.client, callerSignal, error, (signal) =>
        restartAfterDeletion(() => attempt(session, { signal, deadline: AbortSignal.abort() }), signal),
      );
    });
    if (result === null) throw new OperationError(ErrorCode.RequestTimeout, call, `${operation} would have to wait`);
    return result;
  }

  /** Repeats `attempt` until it ends for another reason than a deleted directory or a renewed session. */
  async repeat<T>(attempt: (session: ZooKeeper) => Promise<T>, signal?: AbortSignal): Promise<T> {
    let latest: Promise<T> | undefined;
    const inSession = (session: ZooKeeper): Promise<T> => {
      latest = restartAfterDeletion(() => attempt(this.withAcl(session)), signal);
      return latest;
    };
    try {
      return await withSessionRenewal(this.client, inSession, { signal });
    } catch (error) {
      // An attempt can succeed just as it is aborted. Dropping its result would leave a lock without an owner.
      if (signal?.aborted && latest) return latest;
      throw error;
    }
  }
}

/** Calls `acquire` with a default timeout of 0, and turns a timeout into null. */
export async function nullOnTimeout<Options extends CallOptions, T>(
  options: Options,
  acquire: (options: Options) => Promise<T>,
): Promise<T | null> {
  // Anything but an object is passed on unchanged, for `acquire` to reject.
  const isObject = isOptionsObject(options);
  try {
    return await acquire(isObject ? { ...options, timeoutMs: options.timeoutMs ?? 0 } : options);
  } catch (error) {
    if (hasErrorCode(error, ErrorCode.RequestTimeout)) return null;
    throw error;
  }
}

async function restartAfterDeletion<T>(run: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  for (;;) {
    try {
      signal?.throwIfAborted();
      return await run();
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.NoNode)) throw error;
    }
  }
}

/** Fails with `error` as soon as the session is suspended or being renewed, instead of waiting for a connection. */
async function whileConnected<T>(
  client: ZooKeeper,
  signal: AbortSignal,
  error: Error,
  run: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const suspended = new AbortController();
  const check = (status: SessionStatus): void => {
    if (status === 'suspended' || (status === 'lost' && client.willRenew)) suspended.abort(error);
  };
  const unsubscribe = client.onStatus(check);
  check(client.status);
  try {
    return await run(AbortSignal.any([signal, suspended.signal]));
  } catch (failure) {
    throw suspended.signal.aborted ? error : failure;
  } finally {
    unsubscribe();
  }
}
