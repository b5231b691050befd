/** A Jute input archive that streams from a `ByteSource` and keeps a running checksum of all consumed bytes. */
import { ArchiveError, BinaryInputArchive, DEFAULT_MAX_ELEMENT_BYTES } from '#04-serialization/binary-archive.js';
import { Adler32 } from '#20-data-files/io/adler32.js';
import { type ByteSource, ByteWindow, DEFAULT_WINDOW_BYTES } from '#20-data-files/io/byte-source.js';

export class SourceInputArchive extends BinaryInputArchive {
  private readonly window: ByteWindow;
  private readonly adler = new Adler32();
  /** The buffer position up to which bytes have been added to the checksum. */
  private checksummedTo = 0;

  constructor(
    source: ByteSource,
    maxElementBytes = DEFAULT_MAX_ELEMENT_BYTES,
    windowBytes: number = DEFAULT_WINDOW_BYTES,
  ) {
    const window = new ByteWindow(source, Math.max(windowBytes, 8));
    super(window.memory, 0, 0, maxElementBytes);
    this.window = window;
  }

  /** The source offset of the next byte. */
  get offsetBytes(): number {
    return this.window.baseBytes + this.position;
  }

  /** Returns the next int without consuming it, or 0 if fewer than four bytes remain. */
  peekInt(): number {
    return this.countRemaining(4) === 4 ? this.buffer.readInt32BE(this.position) : 0;
  }

  /**
   * Consumes bytes without copying them. They are valid only until the next read.
   * @returns their start index in `windowView`
   */
  consumeView(bytes: number): number {
    return this.consume(bytes);
  }

  get windowView(): DataView {
    return this.window.view;
  }

  /** The Adler-32 of everything read so far. */
  get checksum(): number {
    this.updateChecksum();
    return this.adler.value;
  }

  /** Returns the number of remaining bytes, capped at `limit`. Reads ahead but consumes nothing. */
  countRemaining(limit: number): number {
    if (limit > this.end - this.position) this.refill(limit);
    return Math.min(limit, this.end - this.position);
  }

  protected override consume(bytes: number): number {
    if (bytes > this.end - this.position) this.refill(bytes);
    const available = this.end - this.position;
    if (bytes > available) {
      throw new ArchiveError('end-of-data', `${bytes} bytes expected at offset ${this.offsetBytes}, ${available} left`);
    }
    return super.consume(bytes);
  }

  private refill(bytes: number): void {
    const offset = this.offsetBytes;
    this.updateChecksum();
    this.window.ensure(offset, bytes);
    this.reset(this.window.memory, offset - this.window.baseBytes, this.window.filledBytes);
    this.checksummedTo = this.position;
  }

  private updateChecksum(): void {
    this.adler.update(this.buffer, this.checksummedTo, this.position);
    this.checksummedTo = this.position;
  }
}
