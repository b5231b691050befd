/**
 * Turns the bytes of a quorum connection into records. Neither a packet nor a snapshot has a length prefix, so the parser reads
 * what has arrived and retries an incomplete record when more bytes come in. Without a reader, it only buffers them.
 */
import { Buffer } from 'node:buffer';
import { ArchiveError, BinaryInputArchive } from '#04-serialization/binary-archive.js';

/** Consumes a sequence of values from the incoming bytes. */
export interface Reader<T = unknown> {
  read(archive: BinaryInputArchive): T;
  /** @returns true after the last value that it wants */
  onValue(value: T): boolean;
  /** Called when everything that has arrived so far has been consumed. */
  readonly onBatchEnd?: (() => void) | undefined;
  /** Leaves the bytes for the next reader. */
  readonly isPeeking?: boolean;
}

const INITIAL_BUFFER_BYTES = 0x1_0000;
const MAX_KEPT_BUFFER_BYTES = 0x100_0000;
/** The maximum length of a string or buffer until `setMaxPacketBytes` raises it. */
const HANDSHAKE_MAX_PACKET_BYTES = 0x1000;

/** Shared, because packets often arrive in pieces and capturing a stack trace costs more than reading a packet. */
const INCOMPLETE_ERROR = new ArchiveError('end-of-data', 'the rest has not arrived yet');

/** Reads the bytes that have arrived so far. */
class PartialInputArchive extends BinaryInputArchive {
  protected override consume(bytes: number): number {
    if (bytes > this.end - this.position) throw INCOMPLETE_ERROR;
    return super.consume(bytes);
  }
}

export class RecordParser {
  private readonly onError: (error: unknown) => void;
  private reader: Reader | null = null;
  private readerResult: { resolve(): void; reject(error: Error): void } | null = null;
  private isReading = false;
  /** The unread bytes are `buffer` from `start` to `end`. */
  private buffer = Buffer.alloc(0);
  private start = 0;
  private end = 0;
  /** How many of them the current reader has peeked at. */
  private peekedBytes = 0;
  private archive = new PartialInputArchive(this.buffer, 0, 0, HANDSHAKE_MAX_PACKET_BYTES);

  /** @param onError called if a record is malformed or a reader throws */
  constructor(onError: (error: unknown) => void) {
    this.onError = onError;
  }

  get hasReader(): boolean {
    return this.reader !== null;
  }

  get unreadBytes(): number {
    return this.end - this.start;
  }

  setMaxPacketBytes(maxPacketBytes: number): void {
    this.archive = new PartialInputArchive(this.buffer, 0, 0, maxPacketBytes);
  }

  /** Resolves after the reader's last value, or rejects with the error that is passed to `endReader`. */
  startReader<T>(reader: Reader<T>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.reader = reader;
      this.readerResult = { resolve, reject };
      this.readBuffered();
    });
  }

  endReader(error: Error | null): void {
    if (error) this.readerResult?.reject(error);
    else this.readerResult?.resolve();
    this.reader = null;
    this.readerResult = null;
  }

  push(chunk: Buffer): void {
    if (this.start === this.end) {
      // Bytes that can be parsed right away need not be copied.
      const consumedBytes = this.readFrom(chunk, 0, chunk.length);
      if (consumedBytes < chunk.length) this.appendToBuffer(chunk.subarray(consumedBytes));
    } else {
      this.appendToBuffer(chunk);
      this.readBuffered();
    }
  }

  private readBuffered(): void {
    if (this.isReading || this.start === this.end) return;
    this.start = this.readFrom(this.buffer, this.start, this.end);
    if (this.start < this.end) return;
    this.start = 0;
    this.end = 0;
    if (this.buffer.length > MAX_KEPT_BUFFER_BYTES) this.buffer = Buffer.alloc(0);
  }

  /** @returns the position of the first unread byte */
  private readFrom(buffer: Buffer, start: number, end: number): number {
    const isPeeking = this.reader?.isPeeking === true;
    let position = start + this.peekedBytes;
    this.isReading = true;
    try {
      this.archive.reset(buffer, start, end);
      while (this.reader !== null && position < end) {
        const { reader } = this;
        this.archive.position = position;
        const value = this.tryRead(reader);
        if (value === NEEDS_MORE_DATA) break;
        position = this.archive.position;
        if (reader.onValue(value)) this.endReader(null);
      }
      this.reader?.onBatchEnd?.();
    } catch (error) {
      this.onError(error);
    } finally {
      this.isReading = false;
    }
    if (!isPeeking) return position;
    this.peekedBytes = this.hasReader ? position - start : 0;
    return start;
  }

  private tryRead(reader: Reader): unknown {
    try {
      return reader.read(this.archive);
    } catch (error) {
      if (error instanceof ArchiveError && error.reason === 'end-of-data') return NEEDS_MORE_DATA;
      throw error;
    }
  }

  private appendToBuffer(bytes: Buffer): void {
    const bufferedBytes = this.end - this.start;
    if (this.end + bytes.length > this.buffer.length) {
      const neededBytes = bufferedBytes + bytes.length;
      const buffer =
        neededBytes * 2 > this.buffer.length
          ? Buffer.allocUnsafe(Math.max(INITIAL_BUFFER_BYTES, neededBytes * 2))
          : this.buffer;
      this.buffer.copy(buffer, 0, this.start, this.end);
      this.buffer = buffer;
      this.start = 0;
      this.end = bufferedBytes;
    }
    bytes.copy(this.buffer, this.end);
    this.end += bytes.length;
  }
}

/** The result of reading a value that has not fully arrived. */
const NEEDS_MORE_DATA = Symbol('needs more data');
