/**
 * Which sessions there are, and which of them have been silent for too long. Every request and every ping of a client
 * touches its session; a session that nobody touches expires. The tracker only says so: what then happens to its
 * ephemeral nodes is a transaction, made by the request processors.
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
  /** It expired, or asked to be closed: nothing more is done for it. */
  isClosing: boolean;
  /** The server that its client speaks to, by its id; null: not known yet. What comes by way of another one is refused. */
  owner: bigint | null;
}

export class SessionTracker {
  private readonly clock: Clock;
  private readonly onExpired: (session: Session) => void;
  private readonly sessions = new Map<SessionId, Session>();
  private readonly queue: ExpiryQueue<Session>;
  private readonly tickTimeMs: number;
  private readonly horizonMs: (nowMs: number) => number;
  private nextId: SessionId;
  private timer: Timer | null = null;

  /**
   * @param tickTimeMs the width of a bucket
   * @param firstId the number of the first session made here
   * @param onExpired called for each session that was silent for too long; it is marked closing before
   * @param horizonMs the time up to which the activity of all clients is known; later deadlines wait. Default: now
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

  /** A number that no session has had. */
  newId(): SessionId {
    const id = this.nextId;
    this.nextId = nextSessionId(id);
    return id;
  }

  /** Starts to watch over a session, new or loaded from disk. One that is known keeps its state, with the new time-out. */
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

  /** Watches over a session that another tracker has watched over so far. */
  adopt(session: Session): void {
    this.sessions.set(session.id, session);
    this.touch(session);
  }

  /** The session lives. @returns false when it can't be called back: it is closing, or expires at this moment */
  touch(session: Session): boolean {
    if (session.isClosing || this.sessions.get(session.id) !== session) return false;
    return this.queue.update(session, session.timeoutMs, this.clock.monotonicMs());
  }

  get(id: SessionId): Session | undefined {
    return this.sessions.get(id);
  }

  /** @throws {KeeperException} SessionExpired: there is no such session, or it is closing */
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

  /** The session is over. */
  remove(id: SessionId): void {
    const session = this.sessions.get(id);
    if (!session) return;
    this.sessions.delete(id);
    this.queue.remove(session);
  }

  get count(): number {
    return this.sessions.size;
  }

  /** All sessions, also those that are closing but whose closing is not durable yet: they belong in a snapshot. */
  all(): IterableIterator<Session> {
    return this.sessions.values();
  }

  /** Bucket times in monotonic milliseconds, and the sessions that expire then: for people. */
  buckets(): [number, ReadonlySet<Session>][] {
    return this.queue.entries();
  }

  private scheduleNextExpiry(minWaitMs = 0): void {
    const waitMs = Math.max(minWaitMs, this.queue.waitMs(this.clock.monotonicMs()));
    // First comes what has arrived: when the whole server stood still, its clients' pings wait to be read.
    const expireAfterPendingReads = (nowMs: number): void => {
      if (!this.isRunning) return;
      const horizonMs = Math.min(nowMs, this.horizonMs(nowMs));
      this.expireDue(horizonMs);
      // A bucket that was held back is already due, and would otherwise be polled in a busy loop.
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
