/**
 * The sessions behind one `ZooKeeper` object. A `ClientCnxn` serves a single session. A client with `renewSession`
 * replaces it at the moment it expires, so there is always one that can queue requests.
 *
 * Invariants:
 * - A request is submitted to one session and never moves to the next.
 * - Only the watches that were set with `isKept` move to the next session.
 *
 * @apache curator.ConnectionState
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { isTransientError, OperationError } from '#10-client-cnxn/client-errors.js';
import type { SessionHandover } from '#10-client-cnxn/session/session-handover.js';
import { createKeptWatchCheck } from '#10-client-cnxn/watches/kept-watches.js';

export class SessionSource {
  /** Takes new requests. Between two sessions it is still connecting, and reports the state `Expired`. */
  cnxn: ClientCnxn;
  readonly renews: boolean;
  private previous: ClientCnxn;

  constructor(cnxn: ClientCnxn, renews: boolean) {
    this.cnxn = cnxn;
    this.previous = cnxn;
    this.renews = renews;
    if (renews) cnxn.onExpired = this.renew;
  }

  /** The latest session that a server has granted. Between two sessions, this is the expired one. */
  get established(): ClientCnxn {
    return this.cnxn.hasConnected ? this.cnxn : this.previous;
  }

  /** Whether an expiry would be followed by a new session. */
  get willRenew(): boolean {
    return this.renews && !this.cnxn.isClosing && !this.isFinal(this.cnxn.keeperState);
  }

  /** Whether the client can never be connected again after this state. */
  isFinal(state: KeeperStateName): boolean {
    return state === 'Closed' || state === 'AuthFailed' || (state === 'Expired' && !this.renews);
  }

  /** Whether a request failed only because of a transient error, or an expiry that the client outlives. */
  isInterruption(error: unknown): boolean {
    const isExpiry = error instanceof OperationError && error.code === ErrorCode.SessionExpired;
    return isExpiry ? this.willRenew : isTransientError(error);
  }

  private readonly renew = (handover: SessionHandover): void => {
    this.previous = this.established;
    this.cnxn = new ClientCnxn(this.cnxn.world, handover.options, handover);
    this.cnxn.onExpired = this.renew;
    handover.onWatchesRestored = createKeptWatchCheck(this.cnxn);
  };
}
