/**
 * A queue of replies and watch events waiting for a client's socket. It holds views, mostly of node data, and writes a
 * bounded amount at a time. Bytes are therefore copied or encrypted only as fast as the client reads them.
 *
 * @apache server.NIOServerCnxn#outgoingBuffers
 */
import { Buffer } from 'node:buffer';
import type { Connection } from '#00-introduction/world.js';
import type { MemoryBudget } from '#07-standalone-startup/back-pressure/memory-budget.js';
import { Fifo } from '#runtime/fifo.js';
import { threshold } from '#runtime/threshold.js';

/** The maximum size of one write. It may be a copy, which each of thousands of readers of the same znode then holds. */
const WRITE_BYTES = 0x1_0000;

/** Copying such a chunk, and collecting the copy, costs more than a system call. */
const isLarge = (chunk: Uint8Array): boolean => 2 * chunk.length >= threshold(WRITE_BYTES);

export class SendQueue {
  /** Bytes not yet written to the socket. */
  lengthBytes = 0;
  private readonly connection: Pick<Connection, 'write' | 'unsentBytes'>;
  private readonly memory: Pick<MemoryBudget, 'retain' | 'release'>;
  private readonly chunks = new Fifo<Uint8Array>();
  /** How much of the first chunk has been written. */
  private headOffsetBytes = 0;

  constructor(connection: Pick<Connection, 'write' | 'unsentBytes'>, memory: SendQueue['memory']) {
    this.connection = connection;
    this.memory = memory;
  }

  get chunkCount(): number {
    return this.chunks.length;
  }

  /** @param chunk must not change afterward */
  push(chunk: Uint8Array): void {
    this.chunks.push(chunk);
    this.memory.retain(chunk);
    this.lengthBytes += chunk.length;
  }

  /** Writes until the queue is empty or the socket is full. Call it again when the socket has drained. */
  send(): void {
    while (this.lengthBytes > 0 && this.connection.unsentBytes === 0) this.connection.write(this.nextWrite());
  }

  clear(): void {
    while (this.chunks.length > 0) this.dequeue(Number.POSITIVE_INFINITY);
  }

  /** Coalesces small chunks, since a system call for each would cost more than the copy. */
  private nextWrite(): Uint8Array {
    const first = this.dequeue(threshold(WRITE_BYTES));
    if (this.lengthBytes === 0 || 4 * first.length >= threshold(WRITE_BYTES)) return first;
    const parts = [first];
    let remainingBytes = threshold(WRITE_BYTES) - first.length;
    while (remainingBytes > 0 && this.lengthBytes > 0 && !isLarge(this.chunks.peek() as Uint8Array)) {
      const part = this.dequeue(remainingBytes);
      parts.push(part);
      remainingBytes -= part.length;
    }
    return Buffer.concat(parts);
  }

  private dequeue(maxBytes: number): Uint8Array {
    const chunk = this.chunks.peek() as Uint8Array;
    const part = chunk.subarray(this.headOffsetBytes, this.headOffsetBytes + maxBytes);
    this.lengthBytes -= part.length;
    this.headOffsetBytes += part.length;
    if (this.headOffsetBytes === chunk.length) {
      this.chunks.shift();
      this.memory.release(chunk);
      this.headOffsetBytes = 0;
    }
    return part;
  }
}
