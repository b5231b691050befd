/**
 * Fences off the requests of a session that the client has given up (Zoowalk only).
 *
 * The client cannot tell when the server expires that session. Until then, a request that is delayed in the network can
 * still take effect, even after its retry in the next session has. Servers accept a session's requests only from its latest
 * connection, so the client resumes the session, closes that connection at once, and only then opens the next session.
 *
 * Invariant: the client holds one connection at a time, so it needs no spare room under `maxClientCnxns`.
 */
import type { Address, World } from '#00-introduction/world.js';
import type { ConnectRequest, ConnectResponse } from '#05-jute/records/proto.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import type { ClientSession } from '#10-client-cnxn/session/client-session.js';
import { formatAddress } from '#runtime/network-error.js';

export class SessionFence {
  isComplete = false;
  private readonly session: ClientSession;
  private attempts = 0;
  /** The servers whose latest handshake was for the old session. */
  private readonly askedServers = new Set<string>();
  /** When the session has expired for certain, even if no server ever resumes it. Null until one has proved writable. */
  private expiredMs: number | null = null;

  constructor(session: ClientSession) {
    this.session = session;
  }

  /**
   * @returns what a new connection sends. A server that has not replied to the old session's handshake may be read-only, so
   * it gets `request` the next time, unless the client is already waiting for a writable one.
   */
  handshake({ log, clock }: World, address: Address, request: ConnectRequest): ConnectRequest {
    const { id: sessionId, password: passwd, name } = this.session;
    if (++this.attempts === 2) log.warn(`the next session waits until a server has fenced off ${name}`);
    const isWaiting = this.expiredMs !== null && clock.monotonicMs() <= this.expiredMs;
    if (!isWaiting && this.askedServers.delete(formatAddress(address))) return request;
    this.askedServers.add(formatAddress(address));
    // Resuming restarts the session's timeout, so ask for the shortest that the server allows.
    return { ...request, sessionId, passwd, lastZxidSeen: NO_ZXID, timeOut: 1, readOnly: false };
  }

  /** @returns whether the next session may use the connection; otherwise the client connects again */
  admits({ clock }: World, address: Address, { readOnly, timeOut }: ConnectResponse): boolean {
    // Whether the server has moved the old session or found it expired, it now rejects the delayed requests.
    this.isComplete = this.askedServers.has(formatAddress(address));
    if (this.isComplete) return false;
    if (readOnly) return true;
    this.expiredMs ??= clock.monotonicMs() + 2 * timeOut;
    this.isComplete = clock.monotonicMs() > this.expiredMs;
    return this.isComplete;
  }
}
