/**
 * Asking again, as often as a program likes, and only for what may be asked for again.
 *
 * When a request fails for a reason that passes, one of three things is so. It was not done: then it is repeated. It was a
 * read: then that does no harm. Or it was a write, and nobody knows whether it was done: then the program says how to find
 * out, or is told.
 *
 * Invariant: the error that comes in the end tells what is known of the operation itself, not of the search for it.
 *
 * @apache curator.RetryPolicy
 */

import type { World } from '#00-introduction/world.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { AbortError, OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, milliseconds } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { aBoolean, aFunction, integerInRange, type OptionSchema } from '#runtime/option-validation.js';

/** How long to go on. Without `times` and `withinMs`: as long as there is a session. */
export interface RetryOptions<T> {
  /** So often it is repeated. */
  readonly times?: number;
  /** After that it is not repeated any more. */
  readonly withinMs?: number;
  /** The first pause at most; each later one may be twice as long. A pause is of random length. Default: 100. */
  readonly pauseMs?: number;
  /** No pause is longer. Default: 10 000. */
  readonly maxPauseMs?: number;
  /** Whether it may be done twice though it writes, as one that sets the same data again. Default: false. */
  readonly isRepeatable?: boolean;
  /**
   * Looks whether a write was done of which no answer came. What is read in it is up to date.
   * @returns the result if it was done; null if it was not
   */
  readonly find?: () => Promise<{ readonly result: T } | null> | null;
  /** Ends it with an `AbortError`. */
  readonly signal?: AbortSignal | undefined;
}

const RETRY_OPTIONS: OptionSchema<RetryOptions<unknown>> = {
  times: integerInRange(0, Number.MAX_SAFE_INTEGER),
  withinMs: milliseconds(0),
  pauseMs: milliseconds(0),
  maxPauseMs: milliseconds(0),
  isRepeatable: aBoolean,
  find: aFunction,
  signal: CALL_OPTIONS.signal,
};

/** After these the same request may go well. */
const TRANSIENT_CODES: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.ConnectionLoss,
  ErrorCode.RequestTimeout,
  ErrorCode.OperationTimeout,
  ErrorCode.SessionMoved,
  ErrorCode.ThrottledOp,
  // The client looks for a server that is not cut off.
  ErrorCode.NotReadOnly,
]);

/** @returns whether the same request may go well later */
export const isTransientError = (error: unknown): error is OperationError =>
  error instanceof OperationError && TRANSIENT_CODES.has(error.code) && !error.isTooLong;

/** Methods of the client that may be called twice. */
const IDEMPOTENT_OPERATIONS: ReadonlySet<string> = new Set([
  ...['exists', 'getData', 'getChildren', 'getAllChildrenNumber', 'getEphemerals', 'getACL', 'getConfig'],
  ...['sync', 'whoAmI', 'addWatch', 'until'],
]);

/**
 * Does one operation, and repeats it while it fails for a reason that passes, such as a lost connection.
 * @param run calls one method of the client; of several, those that went well would be repeated, too
 * @returns what it gives, or what `find` has found
 * @example
 * ```ts
 * const { data } = await retry(client, () => client.getData('/config'), { times: 5 });
 * await retry(client, () => client.create('/jobs/17', job), {
 *   withinMs: 60_000,
 *   find: async () => ((await client.exists('/jobs/17')) ? { result: '/jobs/17' } : null),
 * });
 * ```
 * @throws {OperationError} the last one; of a write that may have been done, with the `outcome` "unknown"
 */
export async function retry<T>(client: ZooKeeper, run: () => Promise<T>, options: RetryOptions<T> = {}): Promise<T> {
  checkArgument('what is to be retried', run, aFunction);
  checkOptions('the options of retry', options, RETRY_OPTIONS);
  const { times = Number.POSITIVE_INFINITY, withinMs = Number.POSITIVE_INFINITY } = options;
  const { isRepeatable = false, find, signal } = options;
  const { world } = client;
  const deadlineMs = world.clock.monotonicMs() + withinMs;
  /** Of a write that may have been done. */
  let ambiguousError: OperationError | null = null;
  for (let retryCount = 0; ; retryCount++) {
    try {
      if (ambiguousError && find) {
        // The new server may not have yet what the old one was about to do.
        await client.sync();
        const found = await find();
        if (found) return found.result;
        ambiguousError = null;
      }
      return await run();
    } catch (error) {
      if (!(error instanceof OperationError)) throw error;
      const isIdempotent = isRepeatable || IDEMPOTENT_OPERATIONS.has(error.operation);
      if (!ambiguousError && error.outcome === 'unknown' && !isIdempotent) ambiguousError = error;
      const pauseMs = backoffDelayMs(retryCount, options, world);
      const isExhausted = retryCount >= times || world.clock.monotonicMs() + pauseMs > deadlineMs;
      if (!isTransientError(error) || isExhausted || (ambiguousError && !find)) throw ambiguousError ?? error;
      await sleep(world, pauseMs, signal);
      if (signal?.aborted) throw new AbortError(ambiguousError ?? error, signal.reason);
    }
  }
}

/** At random, lest all who have lost the same server come back at the same moment. */
function backoffDelayMs(retryCount: number, options: RetryOptions<unknown>, { random }: World): number {
  const { pauseMs = 100, maxPauseMs = 10_000 } = options;
  return random.integer(Math.min(maxPauseMs, pauseMs * 2 ** retryCount) + 1);
}

/** @param signal ends it early */
export function sleep({ clock }: World, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      timer.cancel();
      signal?.removeEventListener('abort', finish);
      resolve();
    };
    const timer = clock.schedule(ms, finish);
    if (signal?.aborted) finish();
    else signal?.addEventListener('abort', finish);
  });
}
