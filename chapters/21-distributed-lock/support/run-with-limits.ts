/** What takes many requests, within the limits that a caller has for one. */

import { type FailedOperation, OperationError, type Outcome } from '#10-client-cnxn/client-errors.js';
import type { CallOptions, CancelableCall } from '#10-client-cnxn/requests/call-limits.js';
import { applyCallLimits } from '#10-client-cnxn/requests/call-limits.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** What is known of the whole, as long as it is not done. Whoever sends a write that may not be repeated says so here. */
export interface WriteStatus {
  isSent: boolean;
  outcome: Outcome;
}

/**
 * @param operation what the errors call it
 * @param run is to end soon when the signal is aborted
 * @throws {AbortError | OperationError} (as a rejection) the caller's signal, or RequestTimeout
 */
export async function runWithLimits<T>(
  client: ZooKeeper,
  { operation, path }: { readonly operation: string; readonly path: string },
  limits: CallOptions,
  run: (signal: AbortSignal, writeStatus: WriteStatus) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const status: FailedOperation & WriteStatus = { operation, path, isSent: false, outcome: 'notDone' };
  const call: CancelableCall = { status, cleanup: null, cancel: (error) => controller.abort(error) };
  applyCallLimits(call, limits, client.world.clock);
  try {
    return await run(controller.signal, status);
  } catch (error) {
    if (controller.signal.aborted) throw controller.signal.reason;
    // One of its requests has failed; what counts is what became of the whole.
    const hasUnknownOutcome = status.outcome === 'unknown' && error instanceof OperationError;
    throw hasUnknownOutcome ? new OperationError(error.code, status) : error;
  } finally {
    call.cleanup?.();
  }
}

/**
 * Waits for something that has no limits of its own.
 * @throws the signal's reason
 */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
