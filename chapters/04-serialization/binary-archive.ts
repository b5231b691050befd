/**
 * Jute's binary encoding. Values are concatenated without tags or padding, so the reader must know the schema.
 *
 *     boolean, byte      1 byte
 *     int, long          4, 8 bytes, big-endian
 *     float, double      4, 8 bytes, IEEE 754, big-endian
 *     ustring, buffer    int length, then the bytes; null is length -1
 *     vector             int count, then the elements; null is count -1
 *     record             its fields, in order
 */
import { Buffer } from 'node:buffer';
import { lowerInt, readLongAt, upperInt } from '#runtime/long-halves.js';

const TWO_POW_32 = 0x1_0000_0000;

/** The default of `jute.maxbuffer`: the largest frame that a server accepts. */
export const DEFAULT_MAX_BUFFER_BYTES = 0xfffff;

/** The size limit for one string or buffer: twice `jute.maxbuffer`, to leave room for enclosing records. */
export const DEFAULT_MAX_ELEMENT_BYTES = 2 * DEFAULT_MAX_BUFFER_BYTES;

/** The input is truncated or contains an invalid length. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
  readonly reason: 'end-of-data' | 'unreasonable-length';
  constructor(reason: ArchiveError['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

/**
 * Serializes values into a growable buffer, which `reset` lets you reuse. `bytes()` returns a view that is valid until
 * the next write.
 *
 * @apache jute.BinaryOutputArchive
 */
export class BinaryOutputArchive {
  /** The offset of the next write, which is also the number of bytes written. */
  position = 0;
  private buffer: Buffer;
  private view: DataView;

  /** @param capacityBytes the initial size of the buffer, which grows as needed */
  constructor(capacityBytes = 1024) {
    this.buffer = Buffer.allocUnsafe(capacityBytes);
    this.view = viewOf(this.buffer);
  }

  /** Returns a view of the bytes written, valid until the next write. */
  bytes(): Buffer {
    return this.buffer.subarray(0, this.position);
  }

  /**
   * The underlying buffer, whose first `position` bytes are valid. It lets callers read parts of the output without
   * allocating a view for each. Any write may replace the buffer.
   */
  get writtenTo(): Buffer {
    return this.buffer;
  }

  /** Discards the output and keeps the buffer for reuse. */
  reset(): void {
    this.position = 0;
  }

  /** Starts over with a new buffer. Use it when other code still holds a reference to the old one. */
  replaceMemory(capacityBytes: number): void {
    this.buffer = Buffer.allocUnsafe(capacityBytes);
    this.view = viewOf(this.buffer);
    this.position = 0;
  }

  get capacityBytes(): number {
    return this.buffer.length;
  }

  writeByte(value: number): void {
    this.ensureCapacity(1);
    this.buffer[this.position++] = value;
  }

  writeBoolean(value: boolean): void {
    this.writeByte(value ? 1 : 0);
  }

  writeInt(value: number): void {
    this.ensureCapacity(4);
    this.view.setInt32(this.position, value);
    this.position += 4;
  }

  writeLong(value: bigint): void {
    this.ensureCapacity(8);
    this.patchLong(this.position, value);
    this.position += 8;
  }

  /** Writes a long from a JavaScript number, such as a timestamp in milliseconds. */
  writeLongNumber(value: number): void {
    this.ensureCapacity(8);
    this.view.setInt32(this.position, Math.floor(value / TWO_POW_32));
    this.view.setUint32(this.position + 4, value >>> 0);
    this.position += 8;
  }

  writeFloat(value: number): void {
    this.ensureCapacity(4);
    this.view.setFloat32(this.position, value);
    this.position += 4;
  }

  writeDouble(value: number): void {
    this.ensureCapacity(8);
    this.view.setFloat64(this.position, value);
    this.position += 8;
  }

  /**
   * Writes the string's length in bytes, then the bytes. Null is the length -1, and differs from the empty string.
   *
   * @lab 04.2
   */
  writeString(value: string | null): void {
    if (value === null) {
      this.writeInt(-1);
      return;
    }
    // Reserve the worst case, because measuring the string would take as long as writing it.
    this.ensureCapacity(4 + 3 * value.length);
    const start = this.position + 4;
    const end = writeJuteString(this.buffer, start, value);
    this.view.setInt32(this.position, end - start);
    this.position = end;
  }

  /**
   * Writes the length as an int, followed by the bytes. Null is written as the length -1.
   *
   * @lab 04.2
   */
  writeBuffer(value: Uint8Array | null): void {
    if (value === null) {
      this.writeInt(-1);
      return;
    }
    this.writeInt(value.length);
    this.writeRaw(value);
  }

  /** Writes bytes without a length prefix. */
  writeRaw(value: Uint8Array): void {
    this.ensureCapacity(value.length);
    this.buffer.set(value, this.position);
    this.position += value.length;
  }

  /**
   * Writes the element count, then each element. Null is the count -1, and differs from the empty vector.
   *
   * @lab 04.2
   */
  writeVector<T>(values: readonly T[] | null, writeElement: (archive: this, value: T) => void): void {
    if (values === null) {
      this.writeInt(-1);
      return;
    }
    this.writeInt(values.length);
    for (const value of values) writeElement(this, value);
  }

  /** Overwrites an int written earlier, typically a length that was not known at the time. */
  patchInt(position: number, value: number): void {
    this.view.setInt32(position, value);
  }

  /** Overwrites a long written earlier. */
  patchLong(position: number, value: bigint): void {
    this.view.setInt32(position, upperInt(value));
    this.view.setInt32(position + 4, lowerInt(value));
  }

  /**
   * Makes room for `bytes` more bytes. The buffer at least doubles when it grows, which keeps the total amount of
   * copying linear in the size of the output.
   *
   * @lab 04.1
   */
  private ensureCapacity(bytes: number): void {
    const needed = this.position + bytes;
    if (needed <= this.buffer.length) return;
    const grown = Buffer.allocUnsafe(Math.max(needed, this.buffer.length * 2));
    this.buffer.copy(grown, 0, 0, this.position);
    this.buffer = grown;
    this.view = viewOf(grown);
  }
}

/**
 * Deserializes the output of a `BinaryOutputArchive`. The input comes from a peer or a disk and cannot be trusted, so
 * every read is checked against the end of the data and every length against a limit.
 *
 * All reads go through `consume`, where a subclass can fetch more input. The exception is `skipIfNext`, a fast path
 * that looks only at bytes that are already buffered.
 *
 * @apache jute.BinaryInputArchive
 */
export class BinaryInputArchive {
  /** The offset of the next byte to read. */
  position: number;
  protected buffer: Buffer;
  protected end: number;
  private readonly maxElementBytes: number;
  private view: DataView | null = null;

  /**
   * @param buffer the input; only the range from `start` to `end` is read
   * @param maxElementBytes the maximum accepted length of a string or buffer
   */
  constructor(buffer: Buffer, start = 0, end = buffer.length, maxElementBytes = DEFAULT_MAX_ELEMENT_BYTES) {
    this.buffer = buffer;
    this.position = start;
    this.end = end;
    this.maxElementBytes = maxElementBytes;
  }

  /** Switches to a new input range. */
  reset(buffer: Buffer, start: number, end: number): void {
    if (buffer !== this.buffer) this.view = null;
    this.buffer = buffer;
    this.position = start;
    this.end = end;
  }

  get remainingBytes(): number {
    return this.end - this.position;
  }

  readByte(): number {
    const offset = this.consume(1);
    return ((this.buffer[offset] as number) << 24) >> 24;
  }

  readBoolean(): boolean {
    const offset = this.consume(1);
    return this.buffer[offset] !== 0;
  }

  readInt(): number {
    const offset = this.consume(4);
    return this.buffer.readInt32BE(offset);
  }

  readLong(): bigint {
    const offset = this.consume(8);
    return readLongAt(this.buffer, offset);
  }

  /** Reads a long as a JavaScript number, such as a timestamp in milliseconds. Values beyond 2^53 lose precision. */
  readLongNumber(): number {
    const offset = this.consume(8);
    return this.buffer.readInt32BE(offset) * TWO_POW_32 + this.buffer.readUInt32BE(offset + 4);
  }

  readFloat(): number {
    const offset = this.consume(4);
    return this.dataView().getFloat32(offset);
  }

  readDouble(): number {
    const offset = this.consume(8);
    return this.dataView().getFloat64(offset);
  }

  /**
   * Reads a value written by `writeString`.
   *
   * @throws {ArchiveError} with the reason `unreasonable-length` or `end-of-data`
   * @lab 04.4
   */
  readString(): string | null {
    const length = this.readLength();
    if (length === -1) return null;
    const start = this.consume(length);
    return readJuteString(this.buffer, start, start + length);
  }

  /**
   * Reads a value written by `writeBuffer`. Returns a copy, because the owner of the input buffer may reuse it.
   *
   * @throws {ArchiveError} with the reason `unreasonable-length` or `end-of-data`
   * @lab 04.4
   */
  readBuffer(): Buffer | null {
    const length = this.readLength();
    if (length === -1) return null;
    const start = this.consume(length);
    return Buffer.from(this.buffer.subarray(start, start + length));
  }

  /**
   * Reads a value written by `writeVector`. The array grows with the elements instead of being allocated from the
   * untrusted count, so an inflated count only runs into the end of the data.
   * @throws {ArchiveError} `unreasonable-length` if the count is below -1 (Zoowalk only: Apache reads an empty vector)
   * @lab 04.5
   */
  readVector<T>(readElement: (archive: this) => T): T[] | null {
    const count = this.readInt();
    if (count === -1) return null;
    if (count < 0) throw new ArchiveError('unreasonable-length', `Unreasonable length = ${count} for a vector`);
    const values: T[] = [];
    for (let i = 0; i < count; i++) values.push(readElement(this));
    return values;
  }

  /**
   * Skips the next bytes if they equal `expected`. This is cheaper than decoding a value that is almost always the
   * same.
   * @returns false, leaving the position unchanged, if they differ
   */
  skipIfNext(expected: Uint8Array): boolean {
    const { buffer, position } = this;
    if (expected.length > this.end - position) return false;
    for (let i = 0; i < expected.length; i++) if (buffer[position + i] !== expected[i]) return false;
    this.position = position + expected.length;
    return true;
  }

  /**
   * Advances past the next `bytes` bytes and returns their offset in `buffer`. It checks against `end`, because the
   * rest of the buffer may hold the next message. An override may replace `buffer`, so callers read that field
   * afterward.
   * @throws {ArchiveError} `end-of-data` if fewer bytes remain
   * @lab 04.3
   */
  protected consume(bytes: number): number {
    const start = this.position;
    if (bytes > this.end - start) {
      throw new ArchiveError('end-of-data', `${bytes} bytes expected at offset ${start}, ${this.end - start} left`);
    }
    this.position = start + bytes;
    return start;
  }

  /**
   * Reads the length of a string or buffer, or -1 for null. The limit keeps a corrupt length from making the reader
   * load gigabytes.
   * @throws {ArchiveError} `unreasonable-length` or `end-of-data`
   * @lab 04.4
   */
  private readLength(): number {
    const length = this.readInt();
    if (length < -1 || length > this.maxElementBytes) {
      throw new ArchiveError('unreasonable-length', `Unreasonable length = ${length}`);
    }
    return length;
  }

  private dataView(): DataView {
    this.view ??= new DataView(this.buffer.buffer, this.buffer.byteOffset, this.buffer.byteLength);
    return this.view;
  }
}

// -------------------------------------------------------------------------------------------------- strings

/**
 * Returns the number of bytes that `writeJuteString` writes for a string.
 *
 * @lab 04.2
 */
export function juteStringByteLength(value: string): number {
  let length = value.length;
  for (let i = 0; i < value.length; i++) {
    const unit = value.charCodeAt(i);
    if (unit >= 0x80) length += unit < 0x800 ? 1 : 2;
  }
  return length;
}

/**
 * Encodes a string into `buffer` at `start`, where the caller has made room. Like Apache's writer, it applies UTF-8's
 * bit layout to each UTF-16 code unit separately. The result is UTF-8, except that a character above U+FFFF, which has
 * two code units, takes six bytes instead of four.
 * @returns the offset just past the last byte written
 * @lab 04.2
 */
export function writeJuteString(buffer: Buffer, start: number, value: string): number {
  let offset = start;
  for (let i = 0; i < value.length; i++) {
    const unit = value.charCodeAt(i);
    if (unit < 0x80) {
      buffer[offset++] = unit;
    } else if (unit < 0x800) {
      buffer[offset++] = 0xc0 | (unit >> 6);
      buffer[offset++] = 0x80 | (unit & 0x3f);
    } else {
      buffer[offset++] = 0xe0 | (unit >> 12);
      buffer[offset++] = 0x80 | ((unit >> 6) & 0x3f);
      buffer[offset++] = 0x80 | (unit & 0x3f);
    }
  }
  return offset;
}

/**
 * Decodes a string as standard UTF-8. A character above U+FFFF therefore does not round-trip: like Apache's reader,
 * this returns one U+FFFD for each of its two surrogates. Other invalid UTF-8 also decodes to U+FFFD.
 */
export function readJuteString(buffer: Buffer, start: number, end: number): string {
  for (let offset = start; offset < end; offset++) {
    if ((buffer[offset] as number) >= 0x80) return readUtf8(buffer, start, end);
  }
  return buffer.toString('latin1', start, end);
}

/** JavaScript decodes an encoded surrogate as three U+FFFD, one per byte. This yields a single one, as Java does. */
function readUtf8(buffer: Buffer, start: number, end: number): string {
  let text = '';
  let offset = start;
  for (
    let surrogate = findSurrogate(buffer, offset, end);
    surrogate !== -1;
    surrogate = findSurrogate(buffer, offset, end)
  ) {
    text += `${buffer.toString('utf8', offset, surrogate)}\ufffd`;
    offset = surrogate + 2;
    if (offset < end && isContinuation(buffer[offset])) offset++;
  }
  return text + buffer.toString('utf8', offset, end);
}

/** Returns the offset of the next encoded surrogate (U+D800 to U+DFFF: 0xed, then 0xa0 to 0xbf), or -1. */
function findSurrogate(buffer: Buffer, start: number, end: number): number {
  for (let offset = start; offset < end - 1; offset++) {
    if (buffer[offset] === 0xed && isContinuation(buffer[offset + 1]) && (buffer[offset + 1] as number) >= 0xa0)
      return offset;
  }
  return -1;
}

const isContinuation = (byte: number | undefined): boolean => ((byte as number) & 0xc0) === 0x80;

function viewOf(buffer: Buffer): DataView {
  return new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}
