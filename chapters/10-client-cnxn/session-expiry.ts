/**
 * When a client gives its session up, without a server having said that it is over. A server gives a session up when it has
 * heard nothing of it for the time-out T. A client counts from the last word of a server:
 *
 *     0          2/3 T                 T                  4/3 T
 *     | connected  | Disconnected      | may be over      | Expired
 *
 * At 2/3 T it gives the connection up and says so: who holds a lock must stop now, and may hope. At 4/3 T it says that
 * the session is lost, with a third of T for clocks and for words that were on their way.
 */
import type { Clock, Timer } from '#00-introduction/world.js';

export class SessionExpiry {
  /** As the server has granted it; before, as it was asked for. */
  timeoutMs: number;
  /** When a server last said anything. */
  lastHeardMs: number;
  private readonly clock: Clock;
  private readonly onExpire: () => void;
  private timer: Timer | null = null;

  constructor(clock: Clock, timeoutMs: number, onExpire: () => void) {
    this.clock = clock;
    this.timeoutMs = timeoutMs;
    this.lastHeardMs = clock.monotonicMs();
    this.onExpire = onExpire;
  }

  get remainingMs(): number {
    const dueMs = this.lastHeardMs + Math.floor((this.timeoutMs * 4) / 3);
    return Math.max(0, dueMs - this.clock.monotonicMs());
  }

  /** @param isBackground whether the program may end before that */
  start(isBackground: boolean): void {
    this.stop();
    this.timer = this.clock.schedule(this.remainingMs, this.onExpire, isBackground);
  }

  stop(): void {
    this.timer?.cancel();
  }
}
