/** A `close` call in progress. It ends with the session, or earlier if no server can be reached. */
import type { Notifier } from '#10-client-cnxn/session/notifier.js';

export class PendingClose {
  readonly done: Promise<void>;
  private readonly notifier: Notifier;
  private resolve: () => void = () => {};
  private attemptsLeft: number;

  /** @param attempts how many connections may fail before `done` resolves without a reply from a server */
  constructor(notifier: Notifier, attempts: number) {
    this.notifier = notifier;
    this.attemptsLeft = attempts;
    this.done = new Promise((resolve) => {
      this.resolve = resolve;
    });
  }

  get hasAttemptsLeft(): boolean {
    return this.attemptsLeft > 0;
  }

  onAttemptFailed(): void {
    if (--this.attemptsLeft === 0) this.finish();
  }

  finish(): void {
    this.notifier.changeState('Closed');
    this.resolve();
  }
}
