/** The session status, which reduces the connection state to the three values that Curator and kazoo use. */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import type { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { applyCallLimits, type CallOptions, type CancelableCall } from '#10-client-cnxn/requests/call-limits.js';
import type { SessionSource } from '#10-client-cnxn/session/session-source.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { OptionValidator } from '#runtime/option-validation.js';

/**
 * Whether an application can rely on its session.
 *
 *     connected ⇄ suspended → lost
 *
 * - `connected`: a server answers, and has not reported an expiry. Act as a lock holder or leader only in this state.
 * - `suspended`: the client is disconnected, or connected to a read-only server. The session may expire and another
 *   client may take over, so pause and wait. On a return to `connected`, the session and its nodes are intact.
 * - `lost`: the session expired, was closed, or failed to authenticate. A client with `renewSession` opens a new
 *   session after an expiry and returns to `connected`. In every other case, create a new client to continue.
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

/**
 * Calls `listener` whenever the connection state changes, in order with results and watch events.
 * @returns a function that removes the listener
 */
export function onState(
  source: SessionSource,
  listener: (state: KeeperStateName, previous: KeeperStateName) => void,
): () => void {
  let lastState = source.cnxn.keeperState;
  let isActive = true;
  const watcher = ({ state }: WatchedEvent): void => {
    const previous = lastState;
    lastState = state;
    if (isActive) listener(state, previous);
  };
  const registration = { watcher, isKept: source.renews };
  source.cnxn.watches.sessionWatchers.add(registration);
  return () => {
    isActive = false;
    source.cnxn.watches.sessionWatchers.delete(registration);
  };
}

/** @returns a function that removes the listener */
export function onStatus(source: SessionSource, listener: (status: SessionStatus) => void): () => void {
  return onState(source, (state, previous) => {
    if (statusOf(state) !== statusOf(previous)) listener(statusOf(state));
  });
}

export const waitForStatus = (source: SessionSource, target: SessionStatus, limits: CallOptions): Promise<void> =>
  waitForState(source, target, (state) => statusOf(state) === target, limits);

/**
 * Waits for a state that `matches`, and rejects if the client ends first.
 * @param goal completes the phrase "cannot become …" in the error message
 */
export function waitForState(
  source: SessionSource,
  goal: string,
  matches: (state: KeeperStateName) => boolean,
  limits: CallOptions,
): Promise<void> {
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
    const check = (state: KeeperStateName): void => {
      if (matches(state)) settle(resolve);
      else if (source.isFinal(state)) {
        const reason = `the session has ended and cannot become ${goal}`;
        call.cancel(new OperationError(terminalErrorCode(source.cnxn), call.status, reason));
      }
    };
    const unsubscribe = onState(source, check);
    applyCallLimits(call, limits, source.cnxn.world.clock);
    check(source.cnxn.keeperState);
  });
}

export function createLostSignal(source: SessionSource): AbortSignal {
  const controller = new AbortController();
  const abortIfLost = (status: SessionStatus): void => {
    if (status === 'lost')
      controller.abort(new KeeperException(terminalErrorCode(source.cnxn), undefined, 'the session is lost'));
  };
  onStatus(source, abortIfLost);
  abortIfLost(statusOf(source.cnxn.keeperState));
  return controller.signal;
}

/** The error code of every request made after the session has ended. */
export const terminalErrorCode = (cnxn: ClientCnxn): ErrorCode =>
  cnxn.keeperState === 'AuthFailed' ? ErrorCode.AuthFailed : ErrorCode.SessionExpired;
