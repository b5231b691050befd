/**
 * Those who have connected and have not said who they are. Each has some time to do so, and there may only be so many of
 * them: when another one comes, the one that has waited longest goes. A server says who it is at once.
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import type { ElectionConnection } from '#15-fast-leader-election/connections/election-connection.js';

const MAX_PENDING_HANDSHAKES = 64;

export class PendingHandshakes {
  private readonly clock: Clock;
  private readonly timeoutMs: number;
  private readonly timers = new Map<ElectionConnection, Timer>();

  constructor(clock: Clock, timeoutMs: number) {
    this.clock = clock;
    this.timeoutMs = timeoutMs;
  }

  add(connection: ElectionConnection): void {
    const [oldest] = this.timers.keys();
    if (oldest !== undefined && this.timers.size === MAX_PENDING_HANDSHAKES) this.evict(oldest);
    this.timers.set(
      connection,
      this.clock.schedule(this.timeoutMs, () => this.evict(connection)),
    );
  }

  /** It has said who it is, or it is gone. */
  remove(connection: ElectionConnection): void {
    this.timers.get(connection)?.cancel();
    this.timers.delete(connection);
  }

  closeAll(): void {
    for (const connection of [...this.timers.keys()]) this.evict(connection);
  }

  private evict(connection: ElectionConnection): void {
    this.remove(connection);
    connection.destroy();
  }
}
