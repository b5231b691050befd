/**
 * Retries with exponential backoff and jitter, for operations that are safe to repeat.
 *
 * A transient failure falls into one of three cases. If the request did not take effect, it is retried. If it was a
 * read, it is retried too, because reads are idempotent. If it was a write with an unknown outcome, the application
 * must supply a way to check for it, or else it receives the error.
 *
 * Invariant: the final error describes the outcome of the operation itself, not of the check for it.
 *
 * @apache curator.RetryPolicy
 */

import type { World } from '#00-introduction/world.js';
import { AbortError, isTransientError, OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, milliseconds, withinLimits } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { isCausedByExpiry } from '#10-client-cnxn/session/session-renewal.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { SizeCheck } from '#13-curator/retries/size-check.js';
import { aBoolean, aFunction, integerInRange, type OptionSchema } from '#runtime/option-validation.js';

/** Options for `retry`. Without a limit, it retries for as long as the client lives. */
export interface RetryOptions<T> {
  /** The maximum number of retries after the first attempt. */
  readonly maxRetries?: number;
  /** The time after which no further retry is started, measured from the call to `retry`. */
  readonly withinMs?: number;
  /**
   * The upper bound of the first backoff delay. The bound doubles with each retry, and each delay is chosen at random
   * between 0 and the bound. Default: 100.
   */
  readonly baseDelayMs?: number;
  /** The maximum backoff delay. Default: 10,000. */
  readonly maxDelayMs?: number;
  /**
   * Declares a write idempotent, such as one that sets the same data again, so that it is retried even if its outcome
   * is unknown. Default: false.
   */
  readonly isIdempotent?: boolean;
  /**
   * Checks whether a write with an unknown outcome took effect. `retry` calls `sync` first, so reads in it are current.
   * @returns `{ result }` if the write took effect, or null to have it retried
   */
  readonly find?: (signal: AbortSignal | undefined) => Promise<{ readonly result: T } | null> | null;
  /** Ends the call with an `AbortError`, even during an attempt. */
  readonly signal?: AbortSignal | undefined;
  /** Ends the call with `RequestTimeout` after this time, even during an attempt. Default: no timeout. */
  readonly timeoutMs?: number | undefined;
}

/** One attempt of an operation. It should pass the signal on to its requests. */
type Attempt<T> = (signal: AbortSignal | undefined) => Promise<T>;

const RETRY_OPTIONS: OptionSchema<RetryOptions<unknown>> = {
  maxRetries: integerInRange(0, Number.MAX_SAFE_INTEGER),
  withinMs: milliseconds(0),
  baseDelayMs: milliseconds(0),
  maxDelayMs: milliseconds(0),
  isIdempotent: aBoolean,
  find: aFunction,
  ...CALL_OPTIONS,
};

/** The client methods that are always safe to retry. */
const IDEMPOTENT_OPERATIONS: ReadonlySet<string> = new Set([
  ...['exists', 'getData', 'getChildren', 'getAllChildrenNumber', 'getEphemerals', 'getACL', 'getConfig'],
  ...['sync', 'whoAmI', 'addWatch', 'until'],
]);

/**
 * Runs an operation and retries it after transient errors such as a connection loss, with exponential backoff and
 * jitter. A write whose outcome is unknown is retried only if `isIdempotent` is set or `find` reports that it did not
 * take effect. On a client with `renewSession`, retrying continues in the next session.
 * @param run should make one client call, and pass it the signal that it receives. If it makes several, those that
 * succeeded are repeated too.
 * @returns the result of `run`, or the result that `find` returned
 * @example
 * ```ts
 * const { data } = await retry(client, () => client.getData('/config'), { maxRetries: 5 });
 * await retry(client, () => client.create('/jobs/17', job), {
 *   withinMs: 60_000,
 *   find: async () => ((await client.exists('/jobs/17')) ? { result: '/jobs/17' } : null),
 * });
 * ```
 * @throws {OperationError} the last error; or, if a write may have taken effect, that write's error, whose `outcome` is
 * `unknown`
 */
export async function retry<T>(client: ZooKeeper, run: Attempt<T>, options: RetryOptions<T> = {}): Promise<T> {
  checkArgument('the operation to retry', run, aFunction);
  checkOptions('retry options', options, RETRY_OPTIONS);
  const call = { operation: 'retry', path: undefined };
  return withinLimits(client.world, call, options, (signal) => retryLoop(client, run, { ...options, signal }));
}

/** Like `retry`, but ignores `timeoutMs`, and lets an attempt that does not use the signal finish. */
export async function retryLoop<T>(client: ZooKeeper, run: Attempt<T>, options: RetryOptions<T>): Promise<T> {
  const { maxRetries = Number.POSITIVE_INFINITY, withinMs = Number.POSITIVE_INFINITY } = options;
  const { isIdempotent = false, find, signal } = options;
  const { world } = client;
  const deadlineMs = world.clock.monotonicMs() + withinMs;
  /** The error of a write that may have taken effect. */
  let ambiguousError: OperationError | null = null;
  const sizeCheck = new SizeCheck(client, signal);
  for (let retryCount = 0; ; retryCount++) {
    const session = client.currentSession;
    try {
      if (ambiguousError && find) {
        // The new server may not yet have applied a write that was sent to the previous one.
        await client.sync('/', { signal });
        const found = await find(signal);
        if (found) return found.result;
        ambiguousError = null;
      }
      return await run(signal);
    } catch (error) {
      if (error instanceof AbortError && ambiguousError) throw new AbortError(ambiguousError, error.cause);
      if (!(error instanceof OperationError)) throw error;
      const isSafe = isIdempotent || IDEMPOTENT_OPERATIONS.has(error.operation);
      if (!ambiguousError && error.outcome === 'unknown' && !isSafe) ambiguousError = error;
      const isTransient = isTransientError(error) || (client.willRenew && isCausedByExpiry(error, session));
      const delayMs = backoffDelayMs(retryCount, options, world);
      const isExhausted = retryCount >= maxRetries || world.clock.monotonicMs() + delayMs > deadlineMs;
      if (!isTransient || isExhausted || (ambiguousError && !find)) throw ambiguousError ?? error;
      await backOff(client, delayMs, signal);
      if (sizeCheck.isSuspect(error)) await sizeCheck.throwIfTooLong(ambiguousError ?? error, error.requestBytes);
      if (signal?.aborted) throw new AbortError(ambiguousError ?? error, signal.reason);
    }
  }
}

/** Full jitter keeps the clients of a failed server from all retrying at the same moment. */
function backoffDelayMs(retryCount: number, options: RetryOptions<unknown>, { random }: World): number {
  const { baseDelayMs = 100, maxDelayMs = 10_000 } = options;
  return random.integer(Math.min(maxDelayMs, baseDelayMs * 2 ** Math.min(retryCount, 31)) + 1);
}

/** Ends early if the client ends, so that the timer does not keep the process alive after `close`. */
async function backOff(client: ZooKeeper, delayMs: number, signal: AbortSignal | undefined): Promise<void> {
  if (signal?.aborted || (client.status === 'lost' && !client.willRenew)) return;
  const controller = new AbortController();
  const wake = (): void => controller.abort();
  const unsubscribe = client.onEnd(wake);
  signal?.addEventListener('abort', wake);
  await sleep(client.world, delayMs, controller.signal);
  signal?.removeEventListener('abort', wake);
  unsubscribe();
}

/** @param signal makes the promise resolve early */
export function sleep({ clock }: Pick<World, 'clock'>, ms: number, signal?: AbortSignal): Promise<void> {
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
