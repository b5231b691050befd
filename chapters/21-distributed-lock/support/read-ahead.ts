/**
 * The read that the next update of a loop begins with, sent right behind the current write. Sent any later, it would wait
 * for the deletion of that write's marker, which costs an fsync.
 *
 * Invariant: a result is handed out once, and no later than the turn in which it arrives. It is therefore as recent as the
 * reply to a read of the caller's own.
 */
import type { Clock } from '#00-introduction/world.js';
import { abortable } from '#21-distributed-lock/support/run-with-limits.js';

export class ReadAhead<T> {
  /** Resolves to undefined if the read fails. */
  private pending: Promise<T | undefined> | null = null;

  start(clock: Clock, read: Promise<T>): void {
    const pending = read.catch(() => undefined);
    this.pending = pending;
    const expire = (): void => {
      if (this.pending === pending) this.pending = null;
    };
    void pending.then(() => clock.atEndOfTurn(expire));
  }

  /** @returns undefined if the caller has to read for itself */
  async take(signal: AbortSignal): Promise<T | undefined> {
    const { pending } = this;
    this.pending = null;
    return pending ? abortable(pending, signal) : undefined;
  }
}
