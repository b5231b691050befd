/**
 * Sessions that have expired, until their end is under way. To end one takes a look at all changes that are under way. So
 * when thousands expire at once, some are ended now, and some with each batch that is done: one at least, however busy the
 * server is.
 */
import type { Session } from '#11-session-buckets/session-tracker.js';

/** Up to so many changes under way, a session is ended at once. */
const MAX_CHANGES = 1000;
/** What ending sessions may cost between two batches. */
const MAX_LOOKS_AT_CHANGES = 100_000;

export class ExpiredSessions {
  private readonly changes: { readonly count: number };
  private readonly end: (session: Session) => void;
  private readonly waiting = new Set<Session>();

  /**
   * @param changes those that are under way
   * @param end makes the transaction that closes a session
   */
  constructor(changes: { readonly count: number }, end: (session: Session) => void) {
    this.changes = changes;
    this.end = end;
  }

  add(session: Session): void {
    this.waiting.add(session);
    if (this.changes.count <= MAX_CHANGES) this.endSome();
  }

  /** To be called after each batch. */
  endSome(): void {
    let looks = 0;
    for (const session of this.waiting) {
      looks += this.changes.count;
      this.endNow(session);
      if (looks > MAX_LOOKS_AT_CHANGES) return;
    }
  }

  /** Its client is back: it will make the nodes of that session anew, and must not find them. */
  endNow(session: Session): void {
    if (this.waiting.delete(session)) this.end(session);
  }
}
