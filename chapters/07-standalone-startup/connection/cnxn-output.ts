/**
 * The frames that one connection has yet to send. They collect in a pooled buffer until `flush`, which normally passes
 * them to the socket in one write. If the client reads slowly, they wait in a `SendQueue`.
 */
import { Buffer } from 'node:buffer';
import type { Connection } from '#00-introduction/world.js';
import type { BackloggedConnection, BacklogLimit } from '#07-standalone-startup/back-pressure/backlog-limit.js';
import { SendQueue } from '#07-standalone-startup/back-pressure/send-queue.js';
import type { OutputPool } from '#07-standalone-startup/connection/output-pool.js';
import type { ReplyArchive } from '#12-request-processors/replies/reply-archive.js';

/** Back-pressure: the server stops reading requests from a client when it owes that client this much. */
export const PAUSE_ABOVE_BYTES = 0x10_0000;
const FLUSH_ABOVE_BYTES = 0x4_0000;
const LENGTH_BYTES = 4;

export class CnxnOutput {
  /** The archive's `position` and `lengthBytes` at the start of the current frame. */
  frameStart = 0;
  private lengthBeforeFrameBytes = 0;
  private readonly owner: BackloggedConnection;
  private readonly connection: Connection;
  private readonly pool: OutputPool;
  private readonly backlogLimit: BacklogLimit;
  /** Output written since the last flush, or null if there is none. */
  private buffered: ReplyArchive | null = null;
  /** Most connections never need one. */
  private queue: SendQueue | null = null;
  private endsWhenSent = false;
  private isDiscarding = false;

  /** @param owner closed if its backlog grows too large */
  constructor(owner: BackloggedConnection, connection: Connection, pool: OutputPool, backlogLimit: BacklogLimit) {
    this.owner = owner;
    this.connection = connection;
    this.pool = pool;
    this.backlogLimit = backlogLimit;
  }

  /** The archive that holds the current frame. */
  get archive(): ReplyArchive {
    this.buffered ??= this.pool.acquire();
    return this.buffered;
  }

  get needsFlush(): boolean {
    return this.buffered !== null;
  }

  /** Whether the output is too large to wait for the end of the turn. Small requests can have large replies. */
  get needsFlushNow(): boolean {
    return this.buffered !== null && this.buffered.lengthBytes > FLUSH_ABOVE_BYTES;
  }

  /** Flushed output that is waiting for the client to read it. */
  get unsentBytes(): number {
    return this.connection.unsentBytes + (this.queue?.lengthBytes ?? 0);
  }

  beginFrame(): ReplyArchive {
    const { archive } = this;
    this.frameStart = archive.position;
    this.lengthBeforeFrameBytes = archive.lengthBytes;
    archive.writeInt(0);
    return archive;
  }

  /** @param keptBytes includes the length prefix */
  truncateFrame(keptBytes: number): void {
    this.archive.truncate(this.frameStart + keptBytes, this.lengthBeforeFrameBytes + keptBytes);
  }

  /** Fills in the length prefix. @returns that length */
  endFrame(): number {
    const { archive } = this;
    const payloadBytes = archive.lengthBytes - this.lengthBeforeFrameBytes - LENGTH_BYTES;
    archive.patchInt(this.frameStart, payloadBytes);
    return payloadBytes;
  }

  /** Writes the buffered output to the socket or the send queue. */
  flush(isClosing: boolean): void {
    const archive = this.buffered;
    if (archive === null) return;
    const isBlocked = this.unsentBytes > 0;
    // Until the socket drains, output collects in one archive. An archive for each small event would waste most of its memory.
    if (isBlocked && !this.needsFlushNow && !isClosing) return;
    this.buffered = null;
    if (this.isDiscarding) this.pool.release(archive);
    else if (isBlocked || archive.lengthBytes > archive.position) this.enqueue(archive);
    // If the write does not complete at once, the socket still refers to the buffer, so it cannot be reused.
    else if (this.connection.write(archive.bytes())) this.pool.release(archive);
  }

  /** Writes as much of the queue as the socket accepts. */
  sendQueued(): void {
    if (this.queue !== null) {
      this.queue.send();
      this.backlogLimit.shrink(this.owner, this.queue.lengthBytes);
      if (this.queue.lengthBytes > 0) return;
    }
    if (!this.endsWhenSent) return;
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
    this.backlogLimit.shrink(this.owner, 0);
  }

  private enqueue(archive: ReplyArchive): void {
    const excessBytes = this.unsentBytes > PAUSE_ABOVE_BYTES ? archive.position : 0;
    this.queue ??= new SendQueue(this.connection);
    // Copy to a buffer of the exact size, so that the archive can return to the pool.
    for (const chunk of archive.chunks(Buffer.from(archive.bytes()))) this.queue.push(chunk);
    this.pool.release(archive);
    if (excessBytes > 0) this.backlogLimit.add(this.owner, excessBytes);
    this.sendQueued();
  }
}
