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
import { Buffer } from 'node:buffer';
import type { ConnectRequest, ConnectResponse } from '#05-jute/records/proto.js';
import { SESSION_PASSWORD_BYTES } from '#06-network-protocol/handshake.js';
import { NO_SESSION, type SessionId, sessionId, type Zxid } from '#06-network-protocol/ids.js';

// ------------------------------------------------------------------------------------------- session IDs

/** The `ephemeralOwner` value that marks a container node. No session may have this ID. */
const RESERVED_FOR_CONTAINERS = -0x8000000000000000n;

/**
 * Returns the ID of the first session that a server creates: from the top, 8 bits of server ID, 40 bits of start time
 * and a 16-bit counter. The server ID keeps servers apart without coordination, and the time keeps one server's runs
 * apart.
 * @param startMs Unix time in milliseconds (Zoowalk only: Apache uses the monotonic clock)
 * @param serverId 0 to 255
 * @apache server.SessionTrackerImpl#initializeNextSessionId
 * @lab 09.1
 */
export function firstSessionId(startMs: number, serverId: number): SessionId {
  const time = BigInt.asUintN(40, BigInt(Math.trunc(startMs))) << 16n;
  return skipReserved(BigInt.asIntN(64, time | (BigInt(serverId) << 56n)));
}

/**
 * Returns the next session ID. Zoowalk increments only the low 56 bits, so that a carry never changes the server ID.
 *
 * @lab 09.1
 */
export function nextSessionId(id: SessionId): SessionId {
  return skipReserved(id - low56Bits(id) + low56Bits(id + 1n));
}

/**
 * Returns the ID of the server that created the session: 0 to 255.
 *
 * @lab 09.1
 */
export function serverIdOf(id: SessionId): number {
  return Number(BigInt.asUintN(8, id >> 56n));
}

/** @lab 09.1 helper */
const low56Bits = (id: bigint): bigint => BigInt.asUintN(56, id);

/** @lab 09.1 helper */
const skipReserved = (id: bigint): SessionId =>
  sessionId(id === RESERVED_FOR_CONTAINERS || id === NO_SESSION ? id + 1n : id);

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
 * Returns the first session ID to use after a start. Zoowalk only: the wall clock may have been set back, so the ID
 * starts after the latest transaction's time, and above every ID that this server is known to have issued.
 * @param nowMs Unix time in milliseconds
 * @lab 09.2
 */
export function firstSessionIdAfter(history: SessionHistory, nowMs: number, serverId: number): SessionId {
  let first = firstSessionId(Math.max(nowMs, history.lastTimeMs + 1), serverId);
  // If the clock went back during an earlier run, that run's IDs are ahead of its transactions' times.
  const last = history.lastSessions.get(serverId);
  if (last !== undefined && last >= first) first = nextSessionId(last);
  // An open session can outlive the log that recorded its creation.
  for (const id of history.sessionTimeoutsMs.keys()) {
    if (serverIdOf(id) === serverId && id >= first) first = nextSessionId(id);
  }
  return first;
}

// ------------------------------------------------------------------------------------- session passwords

/** Every server mixes this constant into the seed. It is not a secret: it appears in Apache ZooKeeper's source. */
const SESSION_SALT = 0xb3415c00n;

// The documented parameters of java.util.Random's linear congruential generator.
const MULTIPLIER = 0x5deece66dn;
const INCREMENT = 0xbn;
const STATE_BITS = 48;

/**
 * Returns a session's password: the first 16 bytes from a `java.util.Random` seeded with the session ID xor
 * `SESSION_SALT`. Every server can compute it without communication, but so can anyone else who knows the ID, so it
 * only prevents a client from taking over a session by accident.
 *
 * @apache server.ZooKeeperServer#generatePasswd
 * @lab 09.3
 */
export function sessionPassword(id: SessionId): Buffer {
  const password = Buffer.alloc(SESSION_PASSWORD_BYTES);
  let state = BigInt.asUintN(STATE_BITS, id ^ SESSION_SALT ^ MULTIPLIER);
  for (let offset = 0; offset < SESSION_PASSWORD_BYTES; offset += 4) {
    state = BigInt.asUintN(STATE_BITS, state * MULTIPLIER + INCREMENT);
    // Like Random.nextBytes, take the upper 32 bits of each state, low byte first.
    password.writeUInt32LE(Number(state >> 16n), offset);
  }
  return password;
}

/**
 * Returns whether a client sent the session's password. Session ID 0 means "no session" and has no valid password.
 *
 * @lab 09.3
 */
export function isSessionPassword(id: SessionId, password: Buffer | null): boolean {
  return id !== NO_SESSION && password !== null && sessionPassword(id).equals(password);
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
 * Returns the session timeout: the requested value, clamped to the server's minimum and maximum.
 *
 * @lab 09.4
 */
export function negotiatedTimeoutMs(
  requestedMs: number,
  { minSessionTimeoutMs, maxSessionTimeoutMs }: Pick<HandshakeServer<never>, `${'min' | 'max'}SessionTimeoutMs`>,
): number {
  return Math.min(Math.max(requestedMs, minSessionTimeoutMs), maxSessionTimeoutMs);
}

/**
 * Decides how to handle a ConnectRequest, without side effects. A server that is in no position to answer sends the
 * client elsewhere. Otherwise, the client gets a new session, resumes its own, or learns that it has expired.
 *
 * @lab 09.4
 */
export function decideHandshake<S extends KnownSession>(
  request: ConnectRequest,
  server: HandshakeServer<S>,
): HandshakeDecision<S> {
  const isReconnect = request.sessionId !== NO_SESSION;
  // Without a quorum, a server can neither serve writes nor tell whether a session is still open.
  if (server.isReadOnly && (!request.readOnly || isReconnect)) {
    return { kind: 'ask elsewhere', because: 'server is read-only' };
  }
  // A server that is behind would show the client older data, and could report a recent session as expired.
  if (request.lastZxidSeen > server.lastZxid) return { kind: 'ask elsewhere', because: 'server is behind' };
  const timeoutMs = negotiatedTimeoutMs(request.timeOut, server);
  if (!isReconnect) return { kind: 'new', timeoutMs };
  const session = server.session(request.sessionId);
  const isPasswordValid = isSessionPassword(request.sessionId, request.passwd);
  // A closing session is about to lose its ephemeral nodes, so it is too late to resume it.
  if (!session || session.isClosing || !isPasswordValid) return { kind: 'expired' };
  return { kind: 'resumed', session, timeoutMs };
}

// ------------------------------------------------------------------------------------------ the response

/**
 * Builds the ConnectResponse. It has no error code, so an expired session is reported by a timeout of 0, along with an
 * ID and a password of zeros.
 * @param session the new or resumed session, or null if it has expired
 * @apache server.ZooKeeperServer#finishSessionInit
 * @lab 09.5
 */
export function connectResponse(
  session: { readonly id: SessionId; readonly timeoutMs: number } | null,
  isReadOnly: boolean,
): ConnectResponse {
  const protocolVersion = 0;
  if (session === null) {
    const passwd = Buffer.alloc(SESSION_PASSWORD_BYTES);
    return { protocolVersion, timeOut: 0, sessionId: NO_SESSION, passwd, readOnly: isReadOnly };
  }
  const { id, timeoutMs } = session;
  return { protocolVersion, timeOut: timeoutMs, sessionId: id, passwd: sessionPassword(id), readOnly: isReadOnly };
}
