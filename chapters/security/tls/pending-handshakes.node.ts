/**
 * Those who have connected, and of whom is not clear yet who they are. Each has some time to show it, and there may only be so
 * many of them. By default the one that has waited longest goes when another one comes: an honest client needs milliseconds. But
 * when thousands of clients come back at once, each of them would push out another one that is nearly through. With a limit of
 * one's own, it is the new one that goes, and tries again.
 */
import type net from 'node:net';

const DEFAULT_MAX_PENDING = 256;

export class PendingHandshakes {
  private readonly timeoutMs: number;
  private readonly limit: number;
  private readonly sockets = new Map<string, { readonly socket: net.Socket; readonly timer: NodeJS.Timeout }>();

  /** @param limit 0 or less: that of this file */
  constructor(timeoutMs: number, limit: number) {
    this.timeoutMs = timeoutMs;
    this.limit = limit;
  }

  /** @returns whether it may go on */
  tryAdd(socket: net.Socket): boolean {
    if (this.limit > 0 && this.sockets.size >= this.limit) return false;
    this.evictOldestIfFull();
    const timer = setTimeout(() => this.drop(socket), this.timeoutMs).unref();
    this.sockets.set(keyOf(socket), { socket, timer });
    const key = keyOf(socket);
    // A name may have gone to another socket by then.
    socket.once('close', () => {
      if (this.sockets.get(key)?.socket === socket) this.remove(key);
    });
    return true;
  }

  private evictOldestIfFull(): void {
    const [oldest] = this.sockets.values();
    if (oldest !== undefined && this.limit <= 0 && this.sockets.size >= DEFAULT_MAX_PENDING) this.drop(oldest.socket);
  }

  /** @param socket the one that had begun, or the one that TLS has made of it */
  complete(socket: net.Socket): void {
    this.remove(keyOf(socket));
  }

  private drop(socket: net.Socket): void {
    this.complete(socket);
    socket.destroy();
  }

  private remove(key: string): void {
    clearTimeout(this.sockets.get(key)?.timer);
    this.sockets.delete(key);
  }
}

const keyOf = ({ remoteAddress, remotePort }: net.Socket): string => `${remoteAddress} ${remotePort}`;
