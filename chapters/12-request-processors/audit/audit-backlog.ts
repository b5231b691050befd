/**
 * Zoowalk only: back-pressure from the log. Node.js queues what a pipe cannot take at once, where Java would block. A
 * connection whose audit records fill that queue therefore waits for the log's reader, and the others go on.
 */
import type { Log, World } from '#00-introduction/world.js';
import { hex, type SessionId } from '#06-network-protocol/ids.js';

const MAX_UNSENT_BYTES = 0x10_0000;
const RETRY_MS = 10;

export class AuditBacklog {
  private readonly world: Pick<World, 'clock' | 'log'>;
  private readonly onRetry: () => void;
  /** An upper bound on each connection's part of the queue. */
  private readonly unsentBytes = new WeakMap<object, number>();
  private readonly warned = new WeakSet<object>();
  private isRetryScheduled = false;

  /** @param onRetry asks `holdsBack` again for the connections that wait */
  constructor(world: Pick<World, 'clock' | 'log'>, onRetry: () => void) {
    this.world = world;
    this.onRetry = onRetry;
  }

  /** Charges a connection for what `write` leaves in the queue. */
  charge(cnxn: object, sessionId: SessionId, write: () => void): void {
    const { log } = this.world;
    const earlierBytes = this.unsentBytesOf(cnxn) - queuedBytesOf(log);
    write();
    this.unsentBytes.set(cnxn, earlierBytes + queuedBytesOf(log));
    if (this.unsentBytesOf(cnxn) <= MAX_UNSENT_BYTES || this.warned.has(cnxn)) return;
    this.warned.add(cnxn);
    log.warn(`slowing down session 0x${hex(sessionId)}: it causes audit records faster than the log is read`);
  }

  holdsBack(cnxn: object): boolean {
    if (this.unsentBytesOf(cnxn) <= MAX_UNSENT_BYTES) return false;
    if (this.isRetryScheduled) return true;
    this.isRetryScheduled = true;
    this.world.clock.schedule(RETRY_MS, () => {
      this.isRetryScheduled = false;
      this.onRetry();
    });
    return true;
  }

  private unsentBytesOf(cnxn: object): number {
    return Math.min(this.unsentBytes.get(cnxn) ?? 0, queuedBytesOf(this.world.log));
  }
}

const queuedBytesOf = (log: Log): number => log.unsentBytes ?? 0;
