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
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
   * Writes the string's length in bytes as an int, followed by the bytes that `writeJuteString` produces. Null is
   * written as the length -1 with no bytes, which is distinct from the empty string.
   *
   * @lab 04.2
   */
  writeString(value: string | null): void {
    throw new Error('lab 04.2 is not written yet: BinaryOutputArchive.writeString');
  }

  /**
   * Writes the length as an int, followed by the bytes. Null is written as the length -1.
   *
   * @lab 04.2
   */
  writeBuffer(value: Uint8Array | null): void {
    throw new Error('lab 04.2 is not written yet: BinaryOutputArchive.writeBuffer');
  }

  /** Writes bytes without a length prefix. */
  writeRaw(value: Uint8Array): void {
    this.ensureCapacity(value.length);
    this.buffer.set(value, this.position);
    this.position += value.length;
  }

  /**
   * Writes the element count as an int, followed by each element, using `writeElement`. Null is written as the count
   * -1.
   *
   * @lab 04.2
   */
  writeVector<T>(values: readonly T[] | null, writeElement: (archive: this, value: T) => void): void {
    throw new Error('lab 04.2 is not written yet: BinaryOutputArchive.writeVector');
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
   * Ensures that there is room for `bytes` more bytes after `position`. If there is not, replaces `buffer` with a
   * larger one that keeps the bytes already written. The amortized cost per byte, in time and in memory allocated,
   * must be constant, however long a series of small writes is. `view` must always be a view of the current `buffer`.
   *
   * @lab 04.1
   */
  private ensureCapacity(bytes: number): void {
    throw new Error('lab 04.1 is not written yet: BinaryOutputArchive.ensureCapacity');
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
    throw new Error('lab 04.4 is not written yet: BinaryInputArchive.readString');
  }

  /**
   * Reads a value written by `writeBuffer`. Returns a copy, because the owner of the input buffer may reuse it.
   *
   * @throws {ArchiveError} with the reason `unreasonable-length` or `end-of-data`
   * @lab 04.4
   */
  readBuffer(): Buffer | null {
    throw new Error('lab 04.4 is not written yet: BinaryInputArchive.readBuffer');
  }

  /**
   * Reads a value written by `writeVector`, calling `readElement` for each element. The count is untrusted: however
   * large it is, time and memory must be proportional to the data actually present.
   *
   * @throws {ArchiveError} with the reason `unreasonable-length` if the count is negative and not -1. Errors from
   * `readElement` propagate.
   * @lab 04.5
   */
  readVector<T>(readElement: (archive: this) => T): T[] | null {
    throw new Error('lab 04.5 is not written yet: BinaryInputArchive.readVector');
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
   * Advances past the next `bytes` bytes and returns the offset in `buffer` at which they start. The input stops at
   * `end`: any bytes of `buffer` beyond that belong to other data. A subclass's override may replace `buffer` before it
   * returns the offset.
   *
   * @throws {ArchiveError} with the reason `end-of-data` if fewer bytes remain; the position is then unchanged
   * @lab 04.3
   */
  protected consume(bytes: number): number {
    throw new Error('lab 04.3 is not written yet: BinaryInputArchive.consume');
  }

  /**
   * Reads the length of a string or buffer, which must be from -1 to `maxElementBytes`, inclusive.
   *
   * @throws {ArchiveError} with the reason `unreasonable-length` if it is out of range, in which case the message
   * includes a phrase like `Unreasonable length = -2`; or with the reason `end-of-data`
   * @lab 04.4
   */
  private readLength(): number {
    throw new Error('lab 04.4 is not written yet: BinaryInputArchive.readLength');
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
  throw new Error('lab 04.2 is not written yet: juteStringByteLength');
}

/**
 * Encodes a string into `buffer` at offset `start`, without a length prefix. The caller ensures that there is room.
 *
 * Each UTF-16 code unit (`charCodeAt`) is encoded separately, using the bit layout of UTF-8: one byte below 0x80, two
 * bytes below 0x800, and three bytes otherwise. For most text the result is UTF-8. A character above U+FFFF consists of
 * two code units, so it takes six bytes where UTF-8 takes four.
 *
 * @returns the offset just past the last byte written
 * @lab 04.2
 */
export function writeJuteString(buffer: Buffer, start: number, value: string): number {
  throw new Error('lab 04.2 is not written yet: writeJuteString');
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
