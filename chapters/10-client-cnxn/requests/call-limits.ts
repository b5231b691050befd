/** How long a caller waits for an operation: until a time is over, or until it changes its mind. */

import type { Clock } from '#00-introduction/world.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { AbortError, type FailedOperation, OperationError } from '#10-client-cnxn/client-errors.js';
import { integerInRange, type OptionSchema, type OptionValidator } from '#runtime/option-validation.js';

/** What every operation takes, as its last argument. */
export interface CallOptions {
  /**
   * Gives the operation up when it is aborted. What was not sent yet never will be; what was sent may be done all the same,
   * and the `AbortError` says which it is.
   */
  readonly signal?: AbortSignal | undefined;
  /** Gives it up, with `RequestTimeout`, when there is no answer by then. Default: `requestTimeoutMs` of `connect`. */
  readonly timeoutMs?: number | undefined;
}

/** The longest that a timer can wait. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export function milliseconds(minMs: number): OptionValidator {
  return { ...integerInRange(minMs, MAX_TIMER_MS), expected: `a whole number of milliseconds from ${minMs} on` };
}

export const CALL_OPTIONS: OptionSchema<CallOptions> = {
  signal: { expected: 'an AbortSignal', matches: isSignal },
  timeoutMs: milliseconds(1),
};

/** A test runner may have an AbortSignal of its own, so it is known by what it can do. */
function isSignal(value: unknown): value is AbortSignal {
  const signal = value as AbortSignal | null;
  return typeof signal?.aborted === 'boolean' && typeof signal.addEventListener === 'function';
}

/** What can be given up. */
export interface CancelableCall {
  /** What is known of it now. */
  readonly status: FailedOperation;
  /** Ends what watches over it. */
  cleanup: (() => void) | null;
  cancel(error: Error): void;
}

/** Watches over a call until it is settled. */
export function applyCallLimits(call: CancelableCall, { signal, timeoutMs }: CallOptions, clock: Clock): void {
  const abort = (): void => call.cancel(new AbortError(call.status, signal?.reason));
  if (signal?.aborted) {
    abort();
    return;
  }
  const expire = (): void => {
    const reason = `no answer to ${call.status.operation} within ${timeoutMs} ms`;
    call.cancel(new OperationError(ErrorCode.RequestTimeout, call.status, reason));
  };
  const timer = timeoutMs === undefined ? null : clock.schedule(timeoutMs, expire);
  signal?.addEventListener('abort', abort);
  call.cleanup = () => {
    timer?.cancel();
    signal?.removeEventListener('abort', abort);
  };
}
