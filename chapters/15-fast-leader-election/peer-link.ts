/**
 * The outgoing message slot for one peer, and the connection to that peer while there is one.
 *
 * Each vote supersedes the previous ones, so at most one message is queued and a newer one replaces it. A message that
 * was written can be lost silently with its connection, so the last one is resent on the next connection. Duplicate
 * votes are harmless.
 *
 * @apache quorum.QuorumCnxManager.SendWorker
 */
import { Buffer } from 'node:buffer';
import type { ElectionConnection } from '#15-fast-leader-election/connections/election-connection.js';

const LENGTH_BYTES = 4;

export class PeerLink {
  private connection: ElectionConnection | null = null;
  /** Both are stored with their length prefix. */
  private pending: Buffer | null = null;
  private lastSent: Buffer | null = null;
  private readonly onWrite: (message: Buffer) => void;

  /** @param onWrite called for each message that is written to a connection */
  constructor(onWrite: (message: Buffer) => void = () => {}) {
    this.onWrite = onWrite;
  }

  get isConnected(): boolean {
    return this.connection !== null;
  }

  get currentConnection(): ElectionConnection | null {
    return this.connection;
  }

  /** Whether the latest message has been written to a connection. */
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
   * Switches to this connection and closes the previous one.
   * @returns whether the last message was resent
   */
  attach(connection: ElectionConnection): boolean {
    this.close();
    this.connection = connection;
    const isResend = this.pending === null && this.lastSent !== null;
    if (isResend) this.pending = this.lastSent;
    this.flush();
    return isResend;
  }

  /** Repeats the last message. If the connection is half-open, the peer's machine then resets it. */
  resend(): void {
    this.pending ??= this.lastSent;
    this.flush();
  }

  /** Writes the pending message if the connection is writable. */
  flush(): void {
    if (this.pending === null || !this.connection?.isWritable) return;
    this.lastSent = this.pending;
    this.pending = null;
    this.connection.write(this.lastSent);
    this.onWrite(this.lastSent.subarray(LENGTH_BYTES));
  }

  onConnectionLost(): void {
    this.connection = null;
  }

  close(): void {
    this.connection?.destroy();
    this.connection = null;
  }
}
