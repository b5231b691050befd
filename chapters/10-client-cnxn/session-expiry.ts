/**
 * The client-side session expiry timer, for when no server is reachable to report the expiry. A server expires a
 * session after the timeout T without traffic. The client counts from the last data that it received:
 *
 *     0          2/3 T                 T                  4/3 T
 *     | connected  | Disconnected      | may be expired   | Expired
 *
 * At 2/3 T the client reports Disconnected. A lock holder must stop work, although the session may still survive. At
 * 4/3 T it reports Expired. The extra third allows for clock drift and for messages that were still in flight.
 */
import type { Clock, Timer } from '#00-introduction/world.js';

export class SessionExpiry {
  /** The negotiated session timeout, or the requested one before the first handshake. */
  timeoutMs: number;
  /** When data was last received from a server. */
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

  /** @param isBackground whether the process may exit while the timer is pending */
  start(isBackground: boolean): void {
    this.stop();
    this.timer = this.clock.schedule(this.remainingMs, this.onExpire, isBackground);
  }

  /** For a client that is between two sessions: nothing can expire, but a pending timer keeps the process alive. */
  hold(isBackground: boolean): void {
    this.stop();
    if (!isBackground) this.timer = this.clock.schedule(this.timeoutMs, () => this.hold(false));
  }

  stop(): void {
    this.timer?.cancel();
  }
}
