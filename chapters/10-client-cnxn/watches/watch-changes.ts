/**
 * The async iterator behind `ZooKeeper.changes`. It buffers the events of a persistent watch, so the application can
 * consume them at its own pace.
 *
 * A server does not report changes that a persistent watch missed while the client was disconnected. The iterator
 * therefore yields a resync event, which tells the application to reread: at the start, after every reconnect, and in
 * place of a backlog that exceeds the buffer's bound. An application that rereads on every event always sees the latest
 * state.
 */

import { AbortError, type FailedOperation, OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS } from '#10-client-cnxn/requests/call-limits.js';
import { checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { SessionSource } from '#10-client-cnxn/session/session-source.js';
import { terminalErrorCode, waitForStatus } from '#10-client-cnxn/session/session-status.js';
import { addWatchRequest, removeWatches } from '#10-client-cnxn/watches/watch-requests.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import { aBoolean, type OptionSchema } from '#runtime/option-validation.js';

/** Options for `changes`. */
export interface ChangesOptions {
  /** Whether to watch all descendants too. Default: false. */
  readonly recursive?: boolean;
  /** Ends the loop with an `AbortError` when aborted. */
  readonly signal?: AbortSignal;
}

const CHANGES_OPTIONS: OptionSchema<ChangesOptions> = { recursive: aBoolean, signal: CALL_OPTIONS.signal };

/** A longer backlog is replaced by one resync event. */
const MAX_BUFFERED_EVENTS = 1000;

const RESYNC_EVENT: WatchedEvent = { type: 'None', state: 'SyncConnected', path: null };

export async function* watchChanges(
  source: SessionSource,
  path: string,
  options: ChangesOptions,
): AsyncGenerator<WatchedEvent, void, void> {
  checkOptions('changes options', options, CHANGES_OPTIONS);
  const { recursive = false, signal } = options;
  const events = new EventBuffer(source, {
    operation: 'changes',
    path: checkedPath(path),
    isSent: false,
    outcome: 'notDone',
  });
  signal?.addEventListener('abort', events.wake);
  const addWatch = (): Promise<boolean> => {
    events.isWatchRemoved = false;
    return addWatchWithRetry(source, path, { recursive, watch: events.onEvent }, signal);
  };
  try {
    if (!(await addWatch())) return;
    yield RESYNC_EVENT;
    for (;;) {
      const event = await events.next(signal);
      if (event === null || (events.isWatchRemoved && !(await addWatch()))) return;
      yield event;
    }
  } finally {
    signal?.removeEventListener('abort', events.wake);
    // Not awaited: a failure means that the client has ended, which removes the watch anyway.
    removeWatches(source, path, { watch: events.onEvent, local: true }).catch(() => {});
  }
}

/**
 * Retries for as long as the client lives. This is safe because addWatch is idempotent.
 * @returns false if the client was closed first
 */
async function addWatchWithRetry(
  source: SessionSource,
  path: string,
  options: Parameters<typeof addWatchRequest>[2],
  signal: AbortSignal | undefined,
): Promise<boolean> {
  for (let mustWait = false; ;) {
    try {
      if (mustWait) await waitForStatus(source, 'connected', { signal });
      await source.cnxn.submit(addWatchRequest(source, path, options), { signal });
      return true;
    } catch (error) {
      if (error instanceof OperationError && source.cnxn.isClosing) return false;
      if (!source.isInterruption(error)) throw error;
      mustWait = !source.cnxn.isConnected;
    }
  }
}

/** The events that the loop has not consumed yet. */
class EventBuffer {
  /** Set when the application has removed all watches on the path, including the loop's. */
  isWatchRemoved = false;
  private readonly source: SessionSource;
  private readonly failedOperation: FailedOperation;
  private buffered: WatchedEvent[] = [];
  private resolve: (() => void) | null = null;

  constructor(source: SessionSource, failedOperation: FailedOperation) {
    this.source = source;
    this.failedOperation = failedOperation;
  }

  readonly onEvent = (event: WatchedEvent): void => {
    if (event.type === 'PersistentWatchRemoved') this.isWatchRemoved = true;
    if (event.type !== 'None') this.buffered.push(event);
    else if (event.state === 'SyncConnected' || event.state === 'ConnectedReadOnly') this.buffered = [RESYNC_EVENT];
    if (this.buffered.length > MAX_BUFFERED_EVENTS) this.buffered = [RESYNC_EVENT];
    this.wake();
  };

  readonly wake = (): void => {
    this.resolve?.();
    this.resolve = null;
  };

  /**
   * @returns null if the client was closed
   * @throws {OperationError | AbortError} (as a rejection) if the last session is lost or the signal is aborted
   */
  async next(signal: AbortSignal | undefined): Promise<WatchedEvent | null> {
    for (;;) {
      if (signal?.aborted) throw new AbortError(this.failedOperation, signal.reason);
      const event = this.buffered.shift();
      if (event) return event;
      const { cnxn } = this.source;
      if (cnxn.keeperState === 'Closed') return null;
      if (this.source.isFinal(cnxn.keeperState))
        throw new OperationError(terminalErrorCode(cnxn), this.failedOperation);
      await new Promise<void>((resolve) => {
        this.resolve = resolve;
      });
    }
  }
}
