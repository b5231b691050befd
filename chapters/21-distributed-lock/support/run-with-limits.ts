/** Applies a caller's timeout and abort signal to an operation that consists of many requests. */

import { AbortError, type FailedOperation, OperationError, type Outcome } from '#10-client-cnxn/client-errors.js';
import type { CallOptions, CancelableCall } from '#10-client-cnxn/requests/call-limits.js';
import { applyCallLimits } from '#10-client-cnxn/requests/call-limits.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** What is known so far about the outcome of the whole operation. Code that sends a non-idempotent write updates it. */
export interface WriteStatus {
  isSent: boolean;
  outcome: Outcome;
}

/**
 * @param operation the operation name to report in errors
 * @param run must settle promptly once its signal is aborted. With `cancel`, it can abort that signal itself.
 * @throws {AbortError | OperationError} (as a rejection) if the caller's signal is aborted, or RequestTimeout
 */
export async function runWithLimits<T>(
  client: ZooKeeper,
  { operation, path }: { readonly operation: string; readonly path: string },
  limits: CallOptions,
  run: (signal: AbortSignal, writeStatus: WriteStatus, cancel: (error: Error) => void) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const status: FailedOperation & WriteStatus = { operation, path, isSent: false, outcome: 'notDone' };
  const call: CancelableCall = { status, cleanup: null, cancel: (error) => controller.abort(error) };
  applyCallLimits(call, limits, client.world.clock);
  try {
    return await run(controller.signal, status, call.cancel);
  } catch (error) {
    if (controller.signal.aborted) throw controller.signal.reason;
    // Report the outcome of the whole operation, not that of the one request that failed.
    const hasUnknownOutcome = status.outcome === 'unknown' && error instanceof OperationError;
    throw hasUnknownOutcome ? new OperationError(error.code, status) : error;
  } finally {
    call.cleanup?.();
  }
}

/**
 * Sends a write and records what is known about its outcome. It counts as unknown from now on, unless the write fails
 * without effect and so did all earlier ones.
 */
export async function trackWrite(statuses: readonly WriteStatus[], send: () => Promise<unknown>): Promise<void> {
  const undecided = statuses.filter(({ outcome }) => outcome === 'notDone');
  for (const status of undecided) Object.assign(status, { isSent: true, outcome: 'unknown' });
  try {
    await send();
  } catch (error) {
    const isUnknown = (error instanceof OperationError || error instanceof AbortError) && error.outcome === 'unknown';
    if (!isUnknown) for (const status of undecided) status.outcome = 'notDone';
    throw error;
  }
}

/** Waits within the caller's limits for cleanup that has been started and that continues after a timeout or an abort. */
export function waitForCleanup(
  { client, path }: { readonly client: ZooKeeper; readonly path: string },
  operation: string,
  limits: CallOptions,
  cleanup: Promise<void>,
): Promise<void> {
  const call = { operation, path, isSent: true, outcome: 'unknown' } as const;
  return new Promise((resolve, reject) => {
    const settle = (complete: () => void): void => {
      cancelable.cleanup?.();
      complete();
    };
    const cancelable: CancelableCall = { status: call, cleanup: null, cancel: (error) => settle(() => reject(error)) };
    applyCallLimits(cancelable, limits, client.world.clock);
    cleanup.then(() => settle(resolve), cancelable.cancel);
  });
}

/**
 * Waits for a promise that cannot be canceled, but stops waiting when `signal` is aborted.
 * @throws the reason of `signal`
 */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
