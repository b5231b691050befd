/**
 * Limits the connections that have not finished their handshake, so that idle ones cannot use up a server's sockets. Each
 * has a timeout. At the limit, a new connection evicts the oldest: a well-behaved peer needs only milliseconds.
 */
import type { Clock, Timer } from '#00-introduction/world.js';

interface Destroyable {
  destroy(): void;
}

export class PendingHandshakes {
  private readonly clock: Clock;
  private readonly timeoutMs: number;
  private readonly maxPending: number;
  private readonly timers = new Map<Destroyable, Timer>();

  constructor(clock: Clock, timeoutMs: number, maxPending: number) {
    this.clock = clock;
    this.timeoutMs = timeoutMs;
    this.maxPending = maxPending;
  }

  get isFull(): boolean {
    return this.timers.size >= this.maxPending;
  }

  add(connection: Destroyable): void {
    const [oldest] = this.timers.keys();
    if (oldest !== undefined && this.isFull) this.evict(oldest);
    this.timers.set(
      connection,
      this.clock.schedule(this.timeoutMs, () => this.evict(connection)),
    );
  }

  /** Call when the handshake completes or the connection closes. */
  remove(connection: Destroyable): void {
    this.timers.get(connection)?.cancel();
    this.timers.delete(connection);
  }

  closeAll(): void {
    for (const connection of [...this.timers.keys()]) this.evict(connection);
  }

  private evict(connection: Destroyable): void {
    this.remove(connection);
    connection.destroy();
  }
}
