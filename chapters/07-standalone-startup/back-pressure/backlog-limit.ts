/**
 * Bounds the output that back-pressure cannot prevent. Other clients' writes cause watch events, so a connection keeps
 * receiving them after the server has stopped reading from it. All connections share one limit for this excess, because a
 * limit per connection would grow with their number. At the limit, the connection with the most excess is closed.
 */
import type { Address, Log } from '#00-introduction/world.js';
import { formatAddress } from '#runtime/network-error.js';

export const MAX_EXCESS_BYTES = 0x800_0000;

export interface BackloggedConnection {
  readonly remote: Address;
  /** Discards the backlog and closes the connection. */
  close(): void;
}

export class BacklogLimit {
  private readonly excessBytes = new Map<BackloggedConnection, number>();
  private readonly log: Log;
  private totalBytes = 0;

  constructor(log: Log) {
    this.log = log;
  }

  /** Records bytes queued for a connection that was already full. This may close any connection, including that one. */
  add(cnxn: BackloggedConnection, bytes: number): void {
    this.excessBytes.set(cnxn, (this.excessBytes.get(cnxn) ?? 0) + bytes);
    this.totalBytes += bytes;
    while (this.totalBytes > MAX_EXCESS_BYTES) {
      const [largest, largestBytes] = [...this.excessBytes].reduce((a, b) => (b[1] > a[1] ? b : a));
      this.shrink(largest, 0);
      this.log.warn(
        `closing connection of ${formatAddress(largest.remote)}: the server's output backlog limit is exceeded, and this client ` +
          `has the largest backlog (${largestBytes} bytes unread). The client must read its watch events faster or watch fewer nodes`,
      );
      largest.close();
    }
  }

  /** Caps a connection's excess at the number of bytes still in its queue. */
  shrink(cnxn: BackloggedConnection, queuedBytes: number): void {
    const bytes = this.excessBytes.get(cnxn);
    if (bytes === undefined || bytes <= queuedBytes) return;
    this.totalBytes -= bytes - queuedBytes;
    if (queuedBytes === 0) this.excessBytes.delete(cnxn);
    else this.excessBytes.set(cnxn, queuedBytes);
  }
}
