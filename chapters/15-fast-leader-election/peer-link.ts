/**
 * What this server has to say to another one, and the connection to it, while there is one.
 *
 * Only the newest message matters: a vote replaces every vote before it. So at most one message waits, and a newer one
 * takes its place. And a message that was given to a connection may be lost with it, without anybody knowing; so the
 * last one is said again on the next connection. To hear a vote twice does no harm.
 *
 * @apache quorum.QuorumCnxManager.SendWorker
 */
import { Buffer } from 'node:buffer';
import type { ElectionConnection } from '#15-fast-leader-election/connections/election-connection.js';

const LENGTH_BYTES = 4;

export class PeerLink {
  private connection: ElectionConnection | null = null;
  /** With their lengths before them. */
  private pending: Buffer | null = null;
  private lastSent: Buffer | null = null;
  private readonly onWrite: (message: Buffer) => void;

  /** @param onWrite told of each message that goes to a connection */
  constructor(onWrite: (message: Buffer) => void = () => {}) {
    this.onWrite = onWrite;
  }

  get isConnected(): boolean {
    return this.connection !== null;
  }

  /** Whether everything that there was to say has been given to a connection. */
  get hasDelivered(): boolean {
    return this.pending === null;
  }

  send(message: Buffer): void {
    const frame = Buffer.allocUnsafe(LENGTH_BYTES + message.length);
    frame.writeInt32BE(message.length, 0);
    message.copy(frame, LENGTH_BYTES);
    this.pending = frame;
    this.flush();
  }

  /**
   * From now on this connection is used; the one before it is closed.
   * @returns whether the last message was said again
   */
  attach(connection: ElectionConnection): boolean {
    this.close();
    this.connection = connection;
    const isResend = this.pending === null && this.lastSent !== null;
    if (isResend) this.pending = this.lastSent;
    this.flush();
    return isResend;
  }

  /** There may be room for the message that waits. */
  flush(): void {
    if (this.pending === null || !this.connection?.isWritable) return;
    this.lastSent = this.pending;
    this.pending = null;
    this.connection.write(this.lastSent);
    this.onWrite(this.lastSent.subarray(LENGTH_BYTES));
  }

  /** The connection is gone. */
  onConnectionLost(): void {
    this.connection = null;
  }

  close(): void {
    this.connection?.destroy();
    this.connection = null;
  }
}
