/** Timeouts and cancellation for individual operations. */

import type { Clock, World } from '#00-introduction/world.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { AbortError, type FailedOperation, OperationError } from '#10-client-cnxn/client-errors.js';
import { integerInRange, type OptionSchema, type OptionValidator } from '#runtime/option-validation.js';
import { similarName } from '#runtime/spelling.js';

/** Options that every operation accepts in its last argument. */
export interface CallOptions {
  /**
   * Cancels the operation with an `AbortError`. A request that has not been sent is dropped. One that has been sent may
   * still take effect; the error's `outcome` says which case applies.
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * Fails the operation with `RequestTimeout` if no reply arrives within this time. A request that has been sent may
   * still take effect. Default: the `requestTimeoutMs` option of `connect`.
   */
  readonly timeoutMs?: number | undefined;
}

/** The longest delay that a timer supports. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export function milliseconds(minMs: number): OptionValidator {
  return { ...integerInRange(minMs, MAX_TIMER_MS), expected: `an integer number of milliseconds, at least ${minMs}` };
}

export const CALL_OPTIONS: OptionSchema<CallOptions> = {
  signal: { expected: 'an AbortSignal', matches: isSignal },
  timeoutMs: milliseconds(1),
};

/**
 * For a method such as `close`, which is often passed as a callback and may then receive any value. Drops everything
 * except the limits and evident mistakes, which the caller's validation then rejects.
 */
export function pickLimits(argument: CallOptions | undefined): CallOptions {
  if (isSignal(argument)) return argument;
  const isPlain = argument?.constructor?.name === 'Object';
  const mistakes = isPlain ? Object.entries(argument).filter(isMeantAsOption) : [];
  return { ...Object.fromEntries(mistakes), signal: argument?.signal, timeoutMs: argument?.timeoutMs };
}

function isMeantAsOption([name, value]: [string, unknown]): boolean {
  if (typeof value !== 'number' && typeof value !== 'string') return isSignal(value) || name === 'acl';
  return /^timeout/i.test(name) || similarName(name, ['timeout', 'timeoutMs']) !== undefined;
}

/** Uses duck typing, because a test runner may provide its own AbortSignal class. */
function isSignal(value: unknown): value is AbortSignal {
  const signal = value as AbortSignal | null;
  return typeof signal?.aborted === 'boolean' && typeof signal.addEventListener === 'function';
}

/** A call that a timeout or a signal can cancel. */
export interface CancelableCall {
  /** What would be known about the outcome if the call failed now. */
  readonly status: FailedOperation;
  /** Removes the call's timer and abort listener. */
  cleanup: (() => void) | null;
  cancel(error: Error): void;
}

/** Cancels the call when the signal is aborted or the timeout elapses, unless `call.cleanup` runs first. */
export function applyCallLimits(call: CancelableCall, { signal, timeoutMs }: CallOptions, clock: Clock): void {
  const abort = (): void => call.cancel(new AbortError(call.status, signal?.reason));
  if (signal?.aborted) {
    abort();
    return;
  }
  const expire = (): void => {
    const reason = `no reply to ${call.status.operation} within ${timeoutMs} ms`;
    call.cancel(new OperationError(ErrorCode.RequestTimeout, call.status, reason));
  };
  const timer = timeoutMs === undefined ? null : clock.schedule(timeoutMs, expire);
  signal?.addEventListener('abort', abort);
  call.cleanup = () => {
    timer?.cancel();
    signal?.removeEventListener('abort', abort);
  };
}

/**
 * Applies one timeout and one signal to a call that consists of several steps.
 * @param run receives a signal to pass to each step, or undefined if the call has no limits. If `run` is still pending
 * at the end of the turn in which that signal is aborted, the call rejects without it, with the outcome `unknown`.
 */
export function withinLimits<T>(
  { clock }: Pick<World, 'clock'>,
  { operation, path }: Pick<FailedOperation, 'operation' | 'path'>,
  { signal, timeoutMs }: CallOptions,
  run: (signal: AbortSignal | undefined) => Promise<T>,
): Promise<T> {
  if (!signal && timeoutMs === undefined) return run(undefined);
  if (signal?.aborted) {
    return Promise.reject(new AbortError({ operation, path, isSent: false, outcome: 'notDone' }, signal.reason));
  }
  return new Promise((resolve, reject) => {
    const controller = new AbortController();
    let timeout: OperationError | null = null;
    const fail = (error: unknown): void => {
      // The step that was interrupted knows the outcome.
      if (timeout && error instanceof AbortError) {
        reject(new OperationError(ErrorCode.RequestTimeout, error, `not completed within ${timeoutMs} ms`));
      } else reject(error);
    };
    const call: CancelableCall = {
      status: { operation, path, isSent: true, outcome: 'unknown' },
      cleanup: null,
      cancel: (error) => {
        call.cleanup?.();
        if (error instanceof OperationError) timeout = error;
        controller.abort(timeout ?? signal?.reason);
        clock.atEndOfTurn(() => reject(error));
      },
    };
    applyCallLimits(call, { signal, timeoutMs }, clock);
    new Promise<T>((settle) => settle(run(controller.signal))).finally(call.cleanup).then(resolve, fail);
  });
}
