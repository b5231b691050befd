/** How long a caller waits for an operation: until a time is over, or until it changes its mind. */

import type { Clock } from '#00-introduction/world.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { AbortError, type FailedOperation, OperationError } from '#10-client-cnxn/client-errors.js';
import { type OptionKind, type OptionTable, wholeNumber } from '#runtime/option-validation.js';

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
const MAX_MS = 2 ** 31 - 1;

export function milliseconds(least: number): OptionKind {
  return { ...wholeNumber(least, MAX_MS), allowed: `a whole number of milliseconds from ${least} on` };
}

export const CALL_OPTIONS: OptionTable<CallOptions> = {
  signal: { allowed: 'an AbortSignal', matches: isSignal },
  timeoutMs: milliseconds(1),
};

/** A test runner may have an AbortSignal of its own, so it is known by what it can do. */
function isSignal(value: unknown): value is AbortSignal {
  const signal = value as AbortSignal | null;
  return typeof signal?.aborted === 'boolean' && typeof signal.addEventListener === 'function';
}

/** What can be given up. */
export interface Limited {
  /** What is known of it now. */
  readonly status: FailedOperation;
  /** Ends what watches over it. */
  release: (() => void) | null;
  giveUp(error: Error): void;
}

/** Watches over a call until it is settled. */
export function limitCall(call: Limited, { signal, timeoutMs }: CallOptions, clock: Clock): void {
  const abort = (): void => call.giveUp(new AbortError(call.status, signal?.reason));
  if (signal?.aborted) {
    abort();
    return;
  }
  const expire = (): void => {
    const why = `no answer to ${call.status.operation} within ${timeoutMs} ms`;
    call.giveUp(new OperationError(ErrorCode.RequestTimeout, call.status, why));
  };
  const timer = timeoutMs === undefined ? null : clock.schedule(timeoutMs, expire);
  signal?.addEventListener('abort', abort);
  call.release = () => {
    timer?.cancel();
    signal?.removeEventListener('abort', abort);
  };
}
