/**
 * The frames that one connection has yet to send. They collect in a pooled buffer until `flush`, which normally passes
 * them to the socket in one write. If the client reads slowly, they wait in a `SendQueue`.
 */
import type { Connection } from '#00-introduction/world.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { MemoryBudget } from '#07-standalone-startup/back-pressure/memory-budget.js';
import { SendQueue } from '#07-standalone-startup/back-pressure/send-queue.js';
import type { OutputPool } from '#07-standalone-startup/connection/output-pool.js';
import type { ReplyArchive } from '#12-request-processors/replies/reply-archive.js';
import { threshold } from '#runtime/threshold.js';

/** Back-pressure: the server stops reading requests from a client when it owes that client this much. */
export const PAUSE_ABOVE_BYTES = 0x10_0000;
const FLUSH_ABOVE_BYTES = 0x4_0000;
/** A socket would keep all of a longer write in memory until its last byte is sent, and TLS would encrypt it at once. */
const MAX_DIRECT_WRITE_BYTES = 2 * FLUSH_ABOVE_BYTES;
/** A view, and its entries in the queue and the budget. */
const CHUNK_OVERHEAD_BYTES = 160;

// A reply frame starts with its length, xid, zxid and error code.
export const LENGTH_BYTES = 4;
const ZXID_OFFSET = 8;
const ERROR_OFFSET = 16;
const REPLY_HEADER_BYTES = 20;

export class CnxnOutput {
  /** The archive's `position` and `lengthBytes` at the start of the current frame. */
  private frameStart = 0;
  private lengthBeforeFrameBytes = 0;
  isFlushScheduled = false;
  /** Sends the next piece of a long reply to a four-letter word. @returns true if the socket has room for another */
  sendMore: (() => boolean) | null = null;
  private readonly connection: Connection;
  private readonly pool: OutputPool;
  private readonly memory: MemoryBudget;
  /** Output written since the last flush, or null if there is none. */
  private buffered: ReplyArchive | null = null;
  /** Most connections never need one. */
  private queue: SendQueue | null = null;
  private endsWhenSent = false;
  private isDiscarding = false;

  constructor(connection: Connection, pool: OutputPool, memory: MemoryBudget) {
    this.connection = connection;
    this.pool = pool;
    this.memory = memory;
  }

  /** The archive that holds the current frame. */
  private get archive(): ReplyArchive {
    this.buffered ??= this.pool.acquire();
    return this.buffered;
  }

  get needsFlush(): boolean {
    return this.buffered !== null;
  }

  /** Whether the output is too large to wait for the end of the turn. Small requests can have large replies. */
  get needsFlushNow(): boolean {
    return this.buffered !== null && this.buffered.lengthBytes > threshold(FLUSH_ABOVE_BYTES);
  }

  /** Flushed output that is waiting for the client to read it. */
  get unsentBytes(): number {
    return this.connection.unsentBytes + (this.queue?.lengthBytes ?? 0);
  }

  /** The memory that the output takes, except for the contents of queued chunks, which the budget counts itself. */
  get heldBytes(): number {
    const archiveBytes = this.buffered === null ? 0 : this.buffered.capacityBytes + this.buffered.referencedBytes;
    return this.connection.unsentBytes + archiveBytes + CHUNK_OVERHEAD_BYTES * (this.queue?.chunkCount ?? 0);
  }

  beginFrame(): ReplyArchive {
    const { archive } = this;
    this.frameStart = archive.position;
    this.lengthBeforeFrameBytes = archive.lengthBytes;
    archive.writeInt(0);
    return archive;
  }

  /** Fills in the length prefix. @returns that length */
  endFrame(): number {
    const { archive } = this;
    const payloadBytes = archive.lengthBytes - this.lengthBeforeFrameBytes - LENGTH_BYTES;
    archive.patchInt(this.frameStart, payloadBytes);
    return payloadBytes;
  }

  /** Starts a frame with a reply's header, whose zxid and error code are not known yet. */
  beginReply(xid: number): ReplyArchive {
    const archive = this.beginFrame();
    archive.writeInt(xid);
    archive.writeLongNumber(0);
    archive.writeInt(0);
    return archive;
  }

  /** Completes the header, and discards the body after an error. @returns the frame's length */
  endReply(zxid: Zxid, error: ErrorCode): number {
    const { archive, frameStart } = this;
    if (error !== ErrorCode.OK) {
      archive.truncate(frameStart + REPLY_HEADER_BYTES, this.lengthBeforeFrameBytes + REPLY_HEADER_BYTES);
      archive.patchInt(frameStart + ERROR_OFFSET, error);
    }
    archive.patchLong(frameStart + ZXID_OFFSET, zxid);
    return this.endFrame();
  }

  /** Writes the buffered output to the socket or the send queue. */
  flush(isClosing: boolean): void {
    this.isFlushScheduled = false;
    const archive = this.buffered;
    if (archive === null) return;
    const isBlocked = this.unsentBytes > 0;
    // Until the socket drains, output collects in one archive. An archive for each small event would waste most of its memory.
    if (isBlocked && !this.needsFlushNow && !isClosing) return;
    this.buffered = null;
    if (this.isDiscarding) this.pool.release(archive);
    else if (isBlocked || archive.referencedBytes > 0 || archive.position > threshold(MAX_DIRECT_WRITE_BYTES))
      this.enqueue(archive);
    // If the write does not complete at once, the socket still refers to the buffer, so it cannot be reused.
    else if (this.connection.write(archive.bytes())) this.pool.release(archive);
  }

  /** Writes as much of the queue as the socket accepts. */
  sendQueued(): void {
    this.queue?.send();
    if (!this.endsWhenSent || this.queue?.lengthBytes) return;
    this.endsWhenSent = false;
    this.connection.end();
  }

  /** Ends the connection once the queue is empty. */
  end(): void {
    this.endsWhenSent = true;
    this.sendQueued();
  }

  /** Discards the queue and all later output. */
  discard(): void {
    this.isDiscarding = true;
    this.queue?.clear();
  }

  private enqueue(archive: ReplyArchive): void {
    this.queue ??= new SendQueue(this.connection, this.memory);
    for (const chunk of archive.chunks()) this.queue.push(chunk);
    this.pool.release(archive);
    this.sendQueued();
  }
}
