/** The identity of a session, as the client knows it. */
import { Buffer } from 'node:buffer';
import type { ConnectResponse } from '#05-jute/records/proto.js';
import { SESSION_PASSWORD_BYTES } from '#06-network-protocol/handshake.js';
import { hex, NO_SESSION, type SessionId } from '#06-network-protocol/ids.js';
import type { SessionCredentials } from '#10-client-cnxn/session/client-cnxn-options.js';

export class ClientSession {
  id: SessionId;
  password: Buffer;
  /** Whether the ensemble knows the session. A session created by a read-only server does not count. */
  isResumable: boolean;
  /** Whether requests of a lost connection may still arrive. They cannot once a writable server has answered a handshake. */
  hasUnansweredRequests = false;

  /** @param existing the session to resume; null for a new one */
  constructor(existing: SessionCredentials | null) {
    this.id = existing?.id ?? NO_SESSION;
    this.password = existing?.password ?? Buffer.alloc(SESSION_PASSWORD_BYTES);
    this.isResumable = existing !== null;
  }

  /** For log messages. */
  get name(): string {
    return `session 0x${hex(this.id)}`;
  }

  update({ sessionId, passwd, readOnly }: ConnectResponse): void {
    this.id = sessionId;
    this.password = passwd ?? Buffer.alloc(SESSION_PASSWORD_BYTES);
    this.isResumable ||= !readOnly;
  }
}
