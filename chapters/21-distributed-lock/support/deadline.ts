/**
 * The timeout of an operation that waits for other clients. It limits that wait, but not the requests that find out
 * whether there is anything to wait for, so a free lock is acquired even if they take longer than the timeout.
 *
 * Invariant: an operation continues past its deadline only while the server keeps replying.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { isTransientError, OperationError } from '#10-client-cnxn/client-errors.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { sleep } from '#13-curator/retry.js';
import { runWithLimits, type WriteStatus } from '#21-distributed-lock/support/run-with-limits.js';

const PROBE_INTERVAL_MS = 100;
/** A server that takes longer to reply counts as silent rather than distant. */
const PROBE_TIMEOUT_MS = 1000;

export interface WaitLimits {
  /** Ends the whole operation. */
  readonly signal: AbortSignal;
  /** Aborted once the timeout has elapsed. Ends only a wait for other clients. */
  readonly deadline: AbortSignal;
}

/**
 * @param run returns null if it gave up waiting at the deadline
 * @throws {AbortError | OperationError} (as a rejection) if the caller's signal is aborted, or RequestTimeout
 */
export function runWithDeadline<T>(
  client: ZooKeeper,
  call: { readonly operation: string; readonly path: string },
  { signal, timeoutMs }: CallOptions,
  run: (limits: WaitLimits, writeStatus: WriteStatus) => Promise<T | null>,
): Promise<T> {
  return runWithLimits(client, call, { signal }, async (limit, writeStatus, cancel) => {
    const deadline = new AbortController();
    const timeOut = (reason: string): void =>
      cancel(new OperationError(ErrorCode.RequestTimeout, { ...call, ...writeStatus }, reason));
    let stopMonitoring = (): void => {};
    const onDeadline = (): void => {
      stopMonitoring = monitorServer(client, () => timeOut(`no reply to ${call.operation} within ${timeoutMs} ms`));
      deadline.abort();
    };
    const timer = timeoutMs === undefined ? null : client.world.clock.schedule(timeoutMs, onDeadline);
    try {
      const result = await run({ signal: limit, deadline: deadline.signal }, writeStatus);
      if (result !== null) return result;
      timeOut(`${call.operation} was still waiting for another client after ${timeoutMs} ms`);
      throw limit.reason;
    } finally {
      timer?.cancel();
      stopMonitoring();
    }
  });
}

/**
 * Runs a step that may have to wait for another client.
 * @param step calls `onBlocked` when it finds that it has to wait. From then on, the deadline aborts its signal too.
 * @returns null if the deadline ended the step
 */
export async function untilDeadline<T>(
  { signal, deadline }: WaitLimits,
  step: (signal: AbortSignal, onBlocked: () => void) => Promise<T>,
): Promise<T | null> {
  signal.throwIfAborted();
  const controller = new AbortController();
  const abort = (): void => controller.abort(signal.reason);
  signal.addEventListener('abort', abort);
  try {
    return await step(controller.signal, () =>
      deadline.aborted ? abort() : deadline.addEventListener('abort', abort),
    );
  } catch (error) {
    if (controller.signal.aborted && !signal.aborted) return null;
    throw error;
  } finally {
    signal.removeEventListener('abort', abort);
    deadline.removeEventListener('abort', abort);
  }
}

/**
 * Calls `giveUp` once the client is disconnected or its server is silent. Replies arrive in order, so the reply to a
 * probe shows that all earlier requests were answered. The session timeout bounds an operation that keeps retrying.
 * @returns a function that stops monitoring
 */
function monitorServer(client: ZooKeeper, giveUp: () => void): () => void {
  const { world } = client;
  const stopped = new AbortController();
  const endMs = world.clock.monotonicMs() + client.sessionTimeoutMs;
  const probe = async (): Promise<void> => {
    while (client.status === 'connected' && world.clock.monotonicMs() < endMs) {
      await sleep(world, PROBE_INTERVAL_MS, stopped.signal);
      if (stopped.signal.aborted) return;
      if (await client.exists('/', { timeoutMs: PROBE_TIMEOUT_MS }).then(() => false, isUnanswered)) break;
    }
    if (!stopped.signal.aborted) giveUp();
  };
  void probe();
  return () => stopped.abort();
}

const isUnanswered = (error: unknown): boolean => isTransientError(error) && error.code !== ErrorCode.ThrottledOp;
