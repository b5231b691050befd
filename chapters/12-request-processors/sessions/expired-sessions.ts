/**
 * Sessions that have expired, until their end is under way. To end one takes a look at all changes that are under way. So
 * when thousands expire at once, some are ended now, and some with each batch that is done: one at least, however busy the
 * server is.
 */
import type { Session } from '#11-session-buckets/session-tracker.js';

/** Up to so many changes under way, a session is ended at once. */
const MAX_CHANGES = 1000;
/** What ending sessions may cost between two batches. */
const MAX_CHANGES_SCANNED_PER_BATCH = 100_000;

export class ExpiredSessions {
  private readonly changes: { readonly count: number };
  private readonly closeSession: (session: Session) => void;
  private readonly pending = new Set<Session>();

  /**
   * @param changes those that are under way
   * @param closeSession makes the transaction that closes a session
   */
  constructor(changes: { readonly count: number }, closeSession: (session: Session) => void) {
    this.changes = changes;
    this.closeSession = closeSession;
  }

  add(session: Session): void {
    this.pending.add(session);
    if (this.changes.count <= MAX_CHANGES) this.closeBatch();
  }

  /** To be called after each batch. */
  closeBatch(): void {
    let scanned = 0;
    for (const session of this.pending) {
      scanned += this.changes.count;
      this.closeNow(session);
      if (scanned > MAX_CHANGES_SCANNED_PER_BATCH) return;
    }
  }

  /** Its client is back: it will make the nodes of that session anew, and must not find them. */
  closeNow(session: Session): void {
    if (this.pending.delete(session)) this.closeSession(session);
  }
}
