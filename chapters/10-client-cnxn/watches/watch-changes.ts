/**
 * A watch as something to loop over. Its events come one by one, however long the program takes for each.
 *
 * What happens while the client has no connection is told by no server to a watch that stays. So after each new connection
 * comes an event that says: look yourself. It also comes first, and in the place of events that have piled up, for nothing
 * that a server can send may grow without a limit. Whoever reads what is there at each event misses nothing.
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { AbortError, type FailedOperation, OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS } from '#10-client-cnxn/requests/call-limits.js';
import { checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { statusOf, terminalErrorCode, waitForStatus } from '#10-client-cnxn/session/session-status.js';
import { addWatchRequest, removeWatches } from '#10-client-cnxn/watches/watch-requests.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import { aBoolean, type OptionSchema } from '#runtime/option-validation.js';

export interface ChangesOptions {
  /** Whether it is about all nodes below, too. */
  readonly recursive?: boolean;
  /** Ends the loop, with an `AbortError`, when it is aborted. */
  readonly signal?: AbortSignal;
}

const CHANGES_OPTIONS: OptionSchema<ChangesOptions> = { recursive: aBoolean, signal: CALL_OPTIONS.signal };

/** More events than that are not kept. */
const MAX_BUFFERED_EVENTS = 1000;

const RESYNC_EVENT: WatchedEvent = { type: 'None', state: 'SyncConnected', path: null };

export async function* watchChanges(
  cnxn: ClientCnxn,
  path: string,
  options: ChangesOptions,
): AsyncGenerator<WatchedEvent, void, void> {
  checkOptions('the options of changes', options, CHANGES_OPTIONS);
  const { recursive = false, signal } = options;
  const events = new EventBuffer(cnxn, {
    operation: 'changes',
    path: checkedPath(path),
    isSent: false,
    outcome: 'notDone',
  });
  signal?.addEventListener('abort', events.wake);
  try {
    await addWatchWithRetry(cnxn, path, { recursive, watch: events.onEvent }, signal);
    yield RESYNC_EVENT;
    for (;;) {
      const event = await events.next(signal);
      if (event === null) return;
      yield event;
    }
  } finally {
    signal?.removeEventListener('abort', events.wake);
    // Nobody waits for it: where it fails, the session is over, and the watch with it.
    removeWatches(cnxn, path, { watch: events.onEvent, local: true }).catch(() => {});
  }
}

/** Tries again as long as there is a session: a watch that is set twice is one. */
async function addWatchWithRetry(
  cnxn: ClientCnxn,
  path: string,
  options: Parameters<typeof addWatchRequest>[2],
  signal: AbortSignal | undefined,
): Promise<void> {
  for (;;) {
    try {
      await cnxn.submit(addWatchRequest(cnxn, path, options), { signal });
      return;
    } catch (error) {
      const code = error instanceof OperationError ? error.code : null;
      // `requestTimeoutMs` is for one request, and not for the loop.
      if (code === ErrorCode.RequestTimeout) continue;
      if (code !== ErrorCode.ConnectionLoss) throw error;
      await waitForStatus(cnxn, 'connected', { signal });
    }
  }
}

/** The events that the loop has not taken yet. */
class EventBuffer {
  private readonly cnxn: ClientCnxn;
  private readonly failedOperation: FailedOperation;
  private buffered: WatchedEvent[] = [];
  private resolve: (() => void) | null = null;

  constructor(cnxn: ClientCnxn, failedOperation: FailedOperation) {
    this.cnxn = cnxn;
    this.failedOperation = failedOperation;
  }

  readonly onEvent = (event: WatchedEvent): void => {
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
   * @returns null when the client was closed
   * @throws {OperationError | AbortError} (as a rejection) when the session is lost, or the loop was ended
   */
  async next(signal: AbortSignal | undefined): Promise<WatchedEvent | null> {
    for (;;) {
      if (signal?.aborted) throw new AbortError(this.failedOperation, signal.reason);
      const event = this.buffered.shift();
      if (event) return event;
      const state = this.cnxn.keeperState;
      if (state === 'Closed') return null;
      if (statusOf(state) === 'lost') throw new OperationError(terminalErrorCode(this.cnxn), this.failedOperation);
      await new Promise<void>((resolve) => {
        this.resolve = resolve;
      });
    }
  }
}
