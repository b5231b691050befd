/**
 * How far a program may rely on its session, in the three words that Curator and kazoo have for it:
 *
 *     connected ⇄ suspended → lost
 *
 * What only one may do at a time (who has a lock, who leads) is done while `connected`. From `suspended` on, the server may
 * give the session up, and somebody else may take over: so the program stops, and waits. It comes back to `connected` with
 * its session and all its nodes, or it hears that the session is lost, and has to begin anew with another client.
 */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import type { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { applyCallLimits, type CallOptions, type CancelableCall } from '#10-client-cnxn/requests/call-limits.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { OptionValidator } from '#runtime/option-validation.js';

export type SessionStatus = 'connected' | 'suspended' | 'lost';

export const STATUS_OPTION: OptionValidator = {
  expected: '"connected", "suspended" or "lost"',
  matches: (value) => value === 'connected' || value === 'suspended' || value === 'lost',
};

export function statusOf(state: KeeperStateName): SessionStatus {
  if (state === 'SyncConnected') return 'connected';
  // A server that can only be read from does not know either whether the others have given the session up.
  return state === 'Disconnected' || state === 'ConnectedReadOnly' ? 'suspended' : 'lost';
}

/** @returns a function that ends it */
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
        call.cancel(new OperationError(terminalErrorCode(cnxn), call.status, `it can't be ${target} any more`));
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

/** Why all fails that is asked for after the end. */
export const terminalErrorCode = (cnxn: ClientCnxn): ErrorCode =>
  cnxn.keeperState === 'AuthFailed' ? ErrorCode.AuthFailed : ErrorCode.SessionExpired;
