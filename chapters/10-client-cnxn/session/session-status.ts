/** The session status, which reduces the connection state to the three values that Curator and kazoo use. */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import type { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { applyCallLimits, type CallOptions, type CancelableCall } from '#10-client-cnxn/requests/call-limits.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { OptionValidator } from '#runtime/option-validation.js';

/**
 * Whether an application can rely on its session.
 *
 *     connected ⇄ suspended → lost
 *
 * - `connected`: the session is alive. Act as a lock holder or leader only in this state.
 * - `suspended`: the client is disconnected, or connected to a read-only server. The session may expire and another
 *   client may take over, so pause and wait. On a return to `connected`, the session and its nodes are intact.
 * - `lost`: the session expired, was closed, or failed to authenticate. Create a new client to continue.
 */
export type SessionStatus = 'connected' | 'suspended' | 'lost';

export const STATUS_OPTION: OptionValidator = {
  expected: '"connected", "suspended" or "lost"',
  matches: (value) => value === 'connected' || value === 'suspended' || value === 'lost',
};

export function statusOf(state: KeeperStateName): SessionStatus {
  if (state === 'SyncConnected') return 'connected';
  // A read-only server cannot know whether the quorum has expired the session.
  return state === 'Disconnected' || state === 'ConnectedReadOnly' ? 'suspended' : 'lost';
}

/** @returns a function that removes the listener */
export function onStatus(cnxn: ClientCnxn, listener: (status: SessionStatus) => void): () => void {
  const { sessionWatchers } = cnxn.watches;
  let lastStatus = statusOf(cnxn.keeperState);
  const watcher = ({ state }: WatchedEvent): void => {
    const status = statusOf(state);
    if (status === lastStatus || !sessionWatchers.has(watcher)) return;
    lastStatus = status;
    listener(status);
  };
  sessionWatchers.add(watcher);
  return () => void sessionWatchers.delete(watcher);
}

export function waitForStatus(cnxn: ClientCnxn, target: SessionStatus, limits: CallOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    const call: CancelableCall = {
      status: { operation: 'until', path: undefined, isSent: false, outcome: 'notDone' },
      cleanup: null,
      cancel: (error) => settle(() => reject(error)),
    };
    const settle = (complete: () => void): void => {
      unsubscribe();
      call.cleanup?.();
      complete();
    };
    const check = (status: SessionStatus): void => {
      if (status === target) settle(resolve);
      else if (status === 'lost')
        call.cancel(
          new OperationError(terminalErrorCode(cnxn), call.status, `the session has ended and cannot become ${target}`),
        );
    };
    const unsubscribe = onStatus(cnxn, check);
    applyCallLimits(call, limits, cnxn.world.clock);
    check(statusOf(cnxn.keeperState));
  });
}

export function createLostSignal(cnxn: ClientCnxn): AbortSignal {
  const controller = new AbortController();
  const abortIfLost = (status: SessionStatus): void => {
    if (status === 'lost')
      controller.abort(new KeeperException(terminalErrorCode(cnxn), undefined, 'the session is lost'));
  };
  onStatus(cnxn, abortIfLost);
  abortIfLost(statusOf(cnxn.keeperState));
  return controller.signal;
}

/** The error code of every request made after the session has ended. */
export const terminalErrorCode = (cnxn: ClientCnxn): ErrorCode =>
  cnxn.keeperState === 'AuthFailed' ? ErrorCode.AuthFailed : ErrorCode.SessionExpired;
