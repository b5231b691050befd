/** The events of `client.on`, which are derived from the connection state. */
import type { SessionSource } from '#10-client-cnxn/session/session-source.js';
import { onState, type SessionStatus, statusOf } from '#10-client-cnxn/session/session-status.js';
import type { Emitter } from '#runtime/emitter.js';

/** The events of a client, with the arguments of their listeners. They are delivered in order with results. */
export interface ClientEvents {
  /** `status` has changed. */
  status: [status: SessionStatus];
  /** `status` has become `connected`. */
  connected: [];
  /** `status` has become `suspended`. */
  suspended: [];
  /** `status` has become `lost`: the session expired, was closed or failed to authenticate. */
  lost: [];
  /** The session has expired. */
  expired: [];
  /** A client with `renewSession` has opened a new session. */
  renewed: [];
  /** The client has been closed. */
  close: [];
}

/** @returns a function that stops emitting */
export function emitClientEvents(source: SessionSource, emitter: Emitter<ClientEvents>): () => void {
  return onState(source, (state, previous) => {
    const status = statusOf(state);
    if (status !== statusOf(previous)) {
      emitter.emit('status', status);
      emitter.emit(status);
    }
    if (state === 'Expired') emitter.emit('expired');
    else if (state === 'Closed') emitter.emit('close');
    else if (previous === 'Expired' && status !== 'lost') emitter.emit('renewed');
  });
}
