/**
 * Those who have connected, and of whom is not clear yet who they are. Each has some time to show it, and there may only be so
 * many of them. By default the one that has waited longest goes when another one comes: an honest client needs milliseconds. But
 * when thousands of clients come back at once, each of them would push out another one that is nearly through. With a limit of
 * one's own, it is the new one that goes, and tries again.
 */
import type net from 'node:net';

const MAX_UNFINISHED = 256;

export class UnfinishedHandshakes {
  private readonly timeoutMs: number;
  private readonly limit: number;
  private readonly sockets = new Map<string, { readonly socket: net.Socket; readonly timer: NodeJS.Timeout }>();

  /** @param limit 0 or less: that of this file */
  constructor(timeoutMs: number, limit: number) {
    this.timeoutMs = timeoutMs;
    this.limit = limit;
  }

  /** @returns whether it may go on */
  begun(socket: net.Socket): boolean {
    if (this.limit > 0 && this.sockets.size >= this.limit) return false;
    this.makeRoom();
    const timer = setTimeout(() => this.turnAway(socket), this.timeoutMs).unref();
    this.sockets.set(nameOf(socket), { socket, timer });
    const name = nameOf(socket);
    // A name may have gone to another socket by then.
    socket.once('close', () => {
      if (this.sockets.get(name)?.socket === socket) this.forget(name);
    });
    return true;
  }

  private makeRoom(): void {
    const [longest] = this.sockets.values();
    if (longest !== undefined && this.limit <= 0 && this.sockets.size >= MAX_UNFINISHED) this.turnAway(longest.socket);
  }

  /** @param socket the one that had begun, or the one that TLS has made of it */
  finished(socket: net.Socket): void {
    this.forget(nameOf(socket));
  }

  private turnAway(socket: net.Socket): void {
    this.finished(socket);
    socket.destroy();
  }

  private forget(name: string): void {
    clearTimeout(this.sockets.get(name)?.timer);
    this.sockets.delete(name);
  }
}

const nameOf = ({ remoteAddress, remotePort }: net.Socket): string => `${remoteAddress} ${remotePort}`;
