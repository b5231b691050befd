/**
 * The session handshake: how session IDs and passwords are generated, how a server decides on a ConnectRequest, and how
 * it responds.
 *
 *     ConnectRequest → decideHandshake → ask elsewhere   close the connection without a response
 *                                      → expired         respond, then close the connection
 *                                      → new             log a transaction, and respond once it is durable
 *                                      → resumed         respond
 *
 * Invariants: session IDs are unique, across servers and regardless of clock changes; a session that has been reported
 * as expired is never found alive again.
 *
 * @apache server.ZooKeeperServer#processConnectRequest
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import { Buffer } from 'node:buffer';
import type { ConnectRequest, ConnectResponse } from '#05-jute/records/proto.js';
import { SESSION_PASSWORD_BYTES } from '#06-network-protocol/handshake.js';
import { NO_SESSION, type SessionId, sessionId, type Zxid } from '#06-network-protocol/ids.js';

// ------------------------------------------------------------------------------------------- session IDs

/** The `ephemeralOwner` value that marks a container node. No session may have this ID. */
const RESERVED_FOR_CONTAINERS = -0x8000000000000000n;

/**
 * Returns the ID of the first session that a server creates. The ID is a signed 64-bit integer: from the top, 8 bits of
 * server ID, 40 bits of start time, and a 16-bit counter that starts at 0.
 *
 * Two IDs are reserved: `NO_SESSION` and `RESERVED_FOR_CONTAINERS`. If the result would be one of them, the next ID is
 * returned instead.
 *
 * @param startMs Unix time in milliseconds, possibly fractional; the low 40 bits of its integer part are used
 * @param serverId 0 to 255
 * @apache server.SessionTrackerImpl#initializeNextSessionId
 * @lab 09.1
 */
export function firstSessionId(startMs: number, serverId: number): SessionId {
  throw new Error('lab 09.1 is not written yet: firstSessionId');
}

/**
 * Returns the session ID that follows `id`. The top byte always remains the server ID, even when the low 56 bits
 * overflow and wrap around to 0. The two reserved IDs are skipped.
 *
 * @lab 09.1
 */
export function nextSessionId(id: SessionId): SessionId {
  throw new Error('lab 09.1 is not written yet: nextSessionId');
}

/**
 * Returns the ID of the server that created the session: 0 to 255.
 *
 * @lab 09.1
 */
export function serverIdOf(id: SessionId): number {
  throw new Error('lab 09.1 is not written yet: serverIdOf');
}

/** What a server learns about earlier sessions when it loads its database. */
export interface SessionHistory {
  /**
   * The timeouts of the open sessions, by session ID. In an ensemble, this includes sessions created by other servers.
   */
  readonly sessionTimeoutsMs: ReadonlyMap<SessionId, number>;
  /**
   * By server ID, the highest session ID among the sessions that were created or closed in the transaction logs. That
   * session may be closed. An open session that predates the logs may have a higher ID.
   */
  readonly lastSessions: ReadonlyMap<number, SessionId>;
  /** The timestamp of the latest transaction in Unix milliseconds, or 0 if there is none. */
  readonly lastTimeMs: number;
}

/**
 * Returns the first session ID to use after a start. The clock may have been set back, either before this start or
 * during an earlier run. The result is the `firstSessionId` of the earliest millisecond that is not before the current
 * one and is after the latest transaction, provided that this is higher than every ID that this server is known to have
 * issued, whether the session is open or closed. Otherwise it may be any of this server's IDs that is higher than them.
 *
 * IDs issued by other servers do not affect the result. The history may contain as many sessions as the ensemble has
 * clients, so the cost must not be quadratic in their number.
 *
 * @param nowMs Unix time in milliseconds
 * @param serverId 0 to 255
 * @lab 09.2
 */
export function firstSessionIdAfter(history: SessionHistory, nowMs: number, serverId: number): SessionId {
  throw new Error('lab 09.2 is not written yet: firstSessionIdAfter');
}

// ------------------------------------------------------------------------------------- session passwords

/** Every server mixes this constant into the seed. It is not a secret: it appears in Apache ZooKeeper's source. */
const SESSION_SALT = 0xb3415c00n;

// The documented parameters of java.util.Random's linear congruential generator.
const MULTIPLIER = 0x5deece66dn;
const INCREMENT = 0xbn;
const STATE_BITS = 48;

/**
 * Returns a session's 16-byte password. It is derived from the session ID, so every server can compute it without
 * communication. It prevents accidental session takeover, not deliberate attacks: anyone who knows the ID can compute
 * it.
 *
 * The password consists of the first four 32-bit values from a `java.util.Random` seeded with the session ID xor
 * `SESSION_SALT`. That generator has a state of `STATE_BITS` bits. The initial state is the seed xor `MULTIPLIER`,
 * truncated to its low `STATE_BITS` bits. To produce a value, the state is updated to state × `MULTIPLIER` +
 * `INCREMENT` and truncated again; the value is the upper 32 of its 48 bits. Each value is written in little-endian
 * byte order.
 *
 * @apache server.ZooKeeperServer#generatePasswd
 * @lab 09.3
 */
export function sessionPassword(id: SessionId): Buffer {
  throw new Error('lab 09.3 is not written yet: sessionPassword');
}

/**
 * Returns whether `password` is exactly the session's password, with no bytes missing or added. Session ID 0 means "no
 * session" and has no valid password.
 *
 * @param password as sent by the client: any length, or null if it sent none
 * @lab 09.3
 */
export function isSessionPassword(id: SessionId, password: Buffer | null): boolean {
  throw new Error('lab 09.3 is not written yet: isSessionPassword');
}

// ------------------------------------------------------------------------------------------ the decision

/** A session as seen by the handshake. */
export interface KnownSession {
  /** The session is being closed, although the closeSession transaction is not durable yet. */
  readonly isClosing: boolean;
}

/** The server as seen by the handshake. */
export interface HandshakeServer<S extends KnownSession> {
  /** The zxid of the last transaction that this server has applied. */
  readonly lastZxid: Zxid;
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  /** The server has lost its quorum and serves reads from its local, possibly stale, data. */
  readonly isReadOnly: boolean;
  /** @returns undefined if this server does not know the session */
  session(id: SessionId): S | undefined;
}

/** Why a client must try another server. */
export type RejectionReason = 'server is behind' | 'server is read-only';

export type HandshakeDecision<S extends KnownSession> =
  /** This server cannot serve the client, which must try another one. */
  | { readonly kind: 'ask elsewhere'; readonly because: RejectionReason }
  /** The requested session is unknown or closing, or the password is wrong. */
  | { readonly kind: 'expired' }
  | { readonly kind: 'new'; readonly timeoutMs: number }
  | { readonly kind: 'resumed'; readonly session: S; readonly timeoutMs: number };

/**
 * Returns the session timeout: the requested value, limited to the range from the server's minimum to its maximum. A
 * client may request any value, including 0 and negative numbers.
 *
 * @lab 09.4
 */
export function negotiatedTimeoutMs(
  requestedMs: number,
  { minSessionTimeoutMs, maxSessionTimeoutMs }: Pick<HandshakeServer<never>, `${'min' | 'max'}SessionTimeoutMs`>,
): number {
  throw new Error('lab 09.4 is not written yet: negotiatedTimeoutMs');
}

/**
 * Decides how to handle a ConnectRequest, without side effects.
 *
 * A client without a session gets a new one. A client that asks for a session resumes it if the server knows it, it is
 * not closing, and the password is correct; otherwise the session is reported as expired. The timeout is always
 * negotiated from this request.
 *
 * None of these answers may come from a server that is unfit to give it, which sends the client elsewhere instead:
 * - A server is behind if it has not applied a transaction that the client has seen.
 * - A read-only server can serve only clients that accept read-only mode (`request.readOnly`), and cannot tell whether
 *   any existing session is still open. If both reasons apply, it gives this one.
 *
 * @param request as sent by the client: its fields may hold any value
 * @lab 09.4
 */
export function decideHandshake<S extends KnownSession>(
  request: ConnectRequest,
  server: HandshakeServer<S>,
): HandshakeDecision<S> {
  throw new Error('lab 09.4 is not written yet: decideHandshake');
}

// ------------------------------------------------------------------------------------------ the response

/**
 * Builds the ConnectResponse. (A client that is sent elsewhere gets none.) The protocol version is 0, and the response
 * carries the session's ID, password and timeout. For an expired session all three are zero, with 16 zero bytes as the
 * password; the client recognizes expiry by the timeout of 0.
 *
 * @param session the new or resumed session, or null if it has expired
 * @param isReadOnly whether this server serves only reads
 * @apache server.ZooKeeperServer#finishSessionInit
 * @lab 09.5
 */
export function connectResponse(
  session: { readonly id: SessionId; readonly timeoutMs: number } | null,
  isReadOnly: boolean,
): ConnectResponse {
  throw new Error('lab 09.5 is not written yet: connectResponse');
}
