/**
 * Tracks the open sessions and detects the ones that time out. Every request and ping touches its session, and a
 * session that is not touched within its timeout expires. The tracker only reports the expiry. The request processors
 * then close the session and delete its ephemeral nodes in a transaction.
 *
 * Deadlines are rounded up to the next tick, and the sessions with the same deadline share a bucket. One timer therefore
 * serves all sessions, and most touches leave a session in its bucket. In an ensemble, the leader expires sessions, and
 * the followers report which ones they have heard from.
 *
 * @apache server.SessionTrackerImpl
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { nextSessionId } from '#09-session-creation/session-handshake.js';
import { ExpiryQueue } from '#11-session-buckets/expiry-queue.js';

export interface Session {
  readonly id: SessionId;
  timeoutMs: number;
  /** The session has expired or its client has closed it. No further requests are served for it. */
  isClosing: boolean;
  /**
   * The ID of the server that the client is connected to, or null if not known yet. Requests through other servers are
   * rejected.
   */
  owner: bigint | null;
  /** Set only on a server that has local sessions, for a session that is not one of them. */
  isGlobal?: true;
}

export class SessionTracker {
  private readonly clock: Clock;
  private readonly onExpired: (session: Session) => void;
  private readonly sessions = new Map<SessionId, Session>();
  /** The buckets of the sessions that are not closing. */
  private readonly queue: ExpiryQueue<Session>;
  private readonly tickTimeMs: number;
  private readonly horizonMs: (nowMs: number) => number;
  private nextId: SessionId;
  private timer: Timer | null = null;

  /**
   * @param tickTimeMs the width of a bucket
   * @param firstId the first session ID to issue
   * @param onExpired called for each session that times out, after it is marked as closing
   * @param horizonMs the time up to which the activity of all clients is known; later deadlines wait. On a leader,
   * it trails the clock while the followers' reports are missing. Default: now
   */
  constructor(
    clock: Clock,
    tickTimeMs: number,
    firstId: SessionId,
    onExpired: (session: Session) => void,
    horizonMs = (nowMs: number): number => nowMs,
  ) {
    this.clock = clock;
    this.tickTimeMs = tickTimeMs;
    this.horizonMs = horizonMs;
    this.nextId = firstId;
    this.onExpired = onExpired;
    this.queue = new ExpiryQueue(tickTimeMs, clock.monotonicMs());
  }

  start(): void {
    this.scheduleNextExpiry();
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  /** Allocates an unused session ID. */
  newId(): SessionId {
    const id = this.nextId;
    this.nextId = nextSessionId(id);
    return id;
  }

  /**
   * Starts tracking a session, new or loaded from disk. If it is already tracked, this updates its timeout and touches
   * it.
   */
  track(id: SessionId, timeoutMs: number): Session {
    let session = this.sessions.get(id);
    if (session) {
      session.timeoutMs = timeoutMs;
    } else {
      session = { id, timeoutMs, isClosing: false, owner: null };
      this.sessions.set(id, session);
    }
    this.touch(session);
    return session;
  }

  /** Takes over a local session, which only one server knew, when it becomes a replicated one. */
  adopt(session: Session): void {
    this.sessions.set(session.id, session);
    this.touch(session);
  }

  /**
   * Restarts the session's timeout.
   *
   * @returns false if the session is not tracked, is closing, or is in the bucket that is expiring right now
   */
  touch(session: Session): boolean {
    if (session.isClosing || this.sessions.get(session.id) !== session) return false;
    return this.queue.update(session, session.timeoutMs, this.clock.monotonicMs());
  }

  get(id: SessionId): Session | undefined {
    return this.sessions.get(id);
  }

  /** @throws {KeeperException} SessionExpired if the session is unknown or closing */
  check(id: SessionId): void {
    const session = this.sessions.get(id);
    if (session === undefined || session.isClosing) throw KeeperException.of(ErrorCode.SessionExpired);
  }

  setClosing(id: SessionId): void {
    const session = this.sessions.get(id);
    if (!session) return;
    session.isClosing = true;
    this.queue.remove(session);
  }

  /** Expires a session ahead of its timeout, for tests. Does nothing if it is unknown or already closing. */
  expireNow(id: SessionId): void {
    const session = this.sessions.get(id);
    if (!session || session.isClosing) return;
    this.setClosing(id);
    this.onExpired(session);
  }

  remove(id: SessionId): void {
    const session = this.sessions.get(id);
    if (!session) return;
    this.sessions.delete(id);
    this.queue.remove(session);
  }

  get count(): number {
    return this.sessions.size;
  }

  /** Each bucket's due time on the monotonic clock and its sessions, for diagnostics. */
  buckets(): [number, ReadonlySet<Session>][] {
    return this.queue.entries();
  }

  private scheduleNextExpiry(minWaitMs = 0): void {
    const waitMs = Math.max(minWaitMs, this.queue.waitMs(this.clock.monotonicMs()));
    // Process pending input first: after a process pause, the clients' pings are still waiting in the socket buffers.
    const expireAfterPendingReads = (nowMs: number): void => {
      if (!this.isRunning) return;
      const horizonMs = Math.min(nowMs, this.horizonMs(nowMs));
      this.expireDue(horizonMs);
      // A bucket beyond the horizon may already be due, and would otherwise be polled in a busy loop.
      if (this.isRunning) this.scheduleNextExpiry(horizonMs < nowMs ? this.tickTimeMs / 2 : 0);
    };
    this.timer = this.clock.schedule(waitMs, () => {
      const nowMs = this.clock.monotonicMs();
      this.clock.atEndOfTurn(() => expireAfterPendingReads(nowMs));
    });
  }

  private expireDue(nowMs: number): void {
    this.queue.expireDue(nowMs, (session) => {
      if (!this.isRunning) return;
      session.isClosing = true;
      this.onExpired(session);
    });
  }

  private get isRunning(): boolean {
    return this.timer !== null;
  }
}
