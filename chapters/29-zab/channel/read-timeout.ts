/** Detects a silent peer. The timer is not reset for every packet: when it fires, it checks how much time is left. */
import type { Clock, Timer } from '#00-introduction/world.js';

export class ReadTimeout implements Timer {
  private readonly clock: Clock;
  private readonly remainingMs: () => number;
  private readonly onTimeout: () => void;
  /** Null after `cancel`. */
  private timer: Timer | null = null;

  /** @param lastActivityMs returns the monotonic time from which the silence counts */
  constructor(clock: Clock, timeoutMs: number, lastActivityMs: () => number, onTimeout: () => void) {
    this.clock = clock;
    this.remainingMs = () => lastActivityMs() + timeoutMs - clock.monotonicMs();
    this.onTimeout = onTimeout;
    this.schedule();
  }

  cancel(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  private schedule(): void {
    this.timer = this.clock.schedule(this.remainingMs(), () => {
      if (this.remainingMs() > 0) this.schedule();
      // If it was this server that stalled, the peer's packets are waiting in the socket: read them first.
      else this.clock.atEndOfTurn(() => this.checkAgain());
    });
  }

  private checkAgain(): void {
    if (this.timer === null) return;
    if (this.remainingMs() > 0) this.schedule();
    else this.onTimeout();
  }
}
