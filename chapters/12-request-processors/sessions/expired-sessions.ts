/**
 * A queue of expired sessions whose closeSession has not been submitted yet. Preparing a closeSession scans all
 * outstanding changes, so when thousands of sessions expire together, the work is spread over batches. At least one
 * session is closed per batch, however busy the server is.
 */
import type { SessionId } from '#06-network-protocol/ids.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { threshold } from '#runtime/threshold.js';

/** With at most this many outstanding changes, an expired session is closed immediately. */
const MAX_CHANGES = 1000;
/** The work budget for closing sessions between two batches. */
const MAX_CHANGES_SCANNED_PER_BATCH = 100_000;

export class ExpiredSessions {
  private readonly changes: { readonly count: number };
  private readonly closeSession: (session: Session) => void;
  private readonly pending = new Set<Session>();
  /** The handshakes that wait for the close of their session. */
  private readonly waiters = new Map<SessionId, (() => void)[]>();

  /**
   * @param changes the outstanding changes
   * @param closeSession submits the closeSession request for a session
   */
  constructor(changes: { readonly count: number }, closeSession: (session: Session) => void) {
    this.changes = changes;
    this.closeSession = closeSession;
  }

  add(session: Session): void {
    this.pending.add(session);
    if (this.changes.count <= threshold(MAX_CHANGES)) this.closeBatch();
  }

  /** Call after each batch. */
  closeBatch(): void {
    let scanned = 0;
    for (const session of this.pending) {
      scanned += this.changes.count;
      this.closeNow(session);
      if (scanned > threshold(MAX_CHANGES_SCANNED_PER_BATCH)) return;
    }
  }

  /**
   * Closes a pending session immediately. Needed when its client reconnects, since it may re-create the same ephemeral
   * nodes.
   */
  closeNow(session: Session): void {
    if (this.pending.delete(session)) this.closeSession(session);
  }

  /** Calls back when the closeSession of a closing session has been applied. */
  afterClose(id: SessionId, callback: () => void): void {
    this.waiters.set(id, [...(this.waiters.get(id) ?? []), callback]);
  }

  onClosed(id: SessionId): void {
    for (const callback of this.waiters.get(id) ?? []) callback();
    this.waiters.delete(id);
  }
}
