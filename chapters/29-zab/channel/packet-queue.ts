/**
 * The bytes that a quorum connection has not handed to its socket yet, kept in chunks.
 *
 * The socket gets one chunk at a time. A backlog therefore takes little more memory than its length, however small its
 * packets are, and each chunk that the socket accepts shows that the peer is still reading. A client's `SendQueue`
 * makes the opposite choice: it holds views of large znode data in order not to copy it.
 *
 * @apache server.quorum.LearnerHandler#queuedPackets
 */
import { Buffer } from 'node:buffer';
import type { Connection } from '#00-introduction/world.js';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { Fifo } from '#runtime/fifo.js';
import { threshold } from '#runtime/threshold.js';

export const CHUNK_BYTES = 0x4_0000;
const INITIAL_TAIL_BYTES = 0x1000;

interface Chunk {
  readonly bytes: Buffer;
  readonly packets: number;
}

export class PacketQueue {
  private readonly chunks = new Fifo<Chunk>();
  private sealedBytes = 0;
  private sealedPackets = 0;
  private tailPackets = 0;
  /** The chunk that is being filled. It is reused for as long as the socket takes everything at once. */
  private tail = new BinaryOutputArchive(INITIAL_TAIL_BYTES);

  get sizeBytes(): number {
    return this.sealedBytes + this.tail.position;
  }

  get packetCount(): number {
    return this.sealedPackets + this.tailPackets;
  }

  /** @param bytes copied at once */
  push(bytes: Uint8Array): void {
    if (this.tail.position + bytes.length > threshold(CHUNK_BYTES)) this.sealTail();
    this.tail.writeRaw(bytes);
    this.tailPackets++;
  }

  /** Moves the contents of another queue to the end of this one, without copying them. */
  moveFrom(other: PacketQueue): void {
    this.sealTail();
    other.sealTail();
    for (let chunk = other.shiftChunk(); chunk; chunk = other.shiftChunk()) this.pushChunk(chunk);
  }

  /** Writes until the queue is empty or the connection has to wait for its peer. */
  writeTo(connection: Connection): void {
    if (connection.unsentBytes > 0) return;
    for (let chunk = this.shiftChunk(); chunk; chunk = this.shiftChunk()) {
      if (!connection.write(chunk.bytes)) return;
    }
    if (this.tail.position === 0) return;
    this.tailPackets = 0;
    if (connection.write(this.tail.bytes())) this.tail.reset();
    else this.tail = new BinaryOutputArchive(INITIAL_TAIL_BYTES);
  }

  private sealTail(): void {
    if (this.tail.position === 0) return;
    const bytes = this.tail.bytes();
    // An archive grows by doubling, and the limits on a backlog do not count the unused part.
    const isOversized = this.tail.capacityBytes - bytes.length > CHUNK_BYTES / 16;
    this.pushChunk({ bytes: isOversized ? Buffer.from(bytes) : bytes, packets: this.tailPackets });
    this.tailPackets = 0;
    this.tail = new BinaryOutputArchive(INITIAL_TAIL_BYTES);
  }

  private pushChunk(chunk: Chunk): void {
    this.chunks.push(chunk);
    this.sealedBytes += chunk.bytes.length;
    this.sealedPackets += chunk.packets;
  }

  private shiftChunk(): Chunk | undefined {
    const chunk = this.chunks.shift();
    this.sealedBytes -= chunk?.bytes.length ?? 0;
    this.sealedPackets -= chunk?.packets ?? 0;
    return chunk;
  }
}
