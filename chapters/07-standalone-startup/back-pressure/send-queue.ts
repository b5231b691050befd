/**
 * Replies and watch events that wait for a client's socket. The queue holds views, most of them of node data, and hands the
 * socket a bounded amount at a time. Bytes are therefore copied or encrypted only as fast as the client reads them.
 *
 * @apache server.NIOServerCnxn#outgoingBuffers
 */
import { Buffer } from 'node:buffer';
import type { Connection } from '#00-introduction/world.js';
import { Fifo } from '#runtime/fifo.js';

/** The length of one write, and how much the socket may hold before the queue waits for it to drain. */
const WRITE_BYTES = 0x4_0000;

export class SendQueue {
  /** What has not been handed to the socket yet. */
  lengthBytes = 0;
  private readonly connection: Pick<Connection, 'write' | 'unsentBytes'>;
  private pieces = new Fifo<Uint8Array>();
  /** How much of the first piece has been handed over. */
  private sentOfFirstBytes = 0;

  constructor(connection: Pick<Connection, 'write' | 'unsentBytes'>) {
    this.connection = connection;
  }

  /** @param piece must not change afterward */
  push(piece: Uint8Array): void {
    this.pieces.push(piece);
    this.lengthBytes += piece.length;
  }

  /** Writes until the queue is empty or the socket is full. Call it again when the socket has drained. */
  send(): void {
    while (this.lengthBytes > 0 && this.connection.unsentBytes < WRITE_BYTES) this.connection.write(this.nextWrite());
  }

  clear(): void {
    this.pieces = new Fifo();
    this.sentOfFirstBytes = 0;
    this.lengthBytes = 0;
  }

  /** Short pieces are joined, since a system call for each would cost more than the copy. */
  private nextWrite(): Uint8Array {
    const first = this.take(WRITE_BYTES);
    if (this.lengthBytes === 0 || 4 * first.length >= WRITE_BYTES) return first;
    const parts = [first];
    let roomBytes = WRITE_BYTES - first.length;
    while (roomBytes > 0 && this.lengthBytes > 0) {
      const part = this.take(roomBytes);
      parts.push(part);
      roomBytes -= part.length;
    }
    return Buffer.concat(parts);
  }

  private take(maxBytes: number): Uint8Array {
    const piece = this.pieces.peek() as Uint8Array;
    const part = piece.subarray(this.sentOfFirstBytes, this.sentOfFirstBytes + maxBytes);
    this.lengthBytes -= part.length;
    this.sentOfFirstBytes += part.length;
    if (this.sentOfFirstBytes === piece.length) {
      this.pieces.shift();
      this.sentOfFirstBytes = 0;
    }
    return part;
  }
}
