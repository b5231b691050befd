/**
 * Streaming file access. Logs and snapshots may be larger than memory, so the readers in this chapter access a file
 * through a sliding window.
 */
import { Buffer } from 'node:buffer';

/**
 * The part of `DiskFile` that the readers need. A decompressed snapshot, or one received over the network, also fits.
 */
export interface ByteSource {
  /** Used in error messages. */
  readonly path: string;
  /** Reads at most `into.length` bytes, and returns the number read, or 0 at the end of the source. */
  read(into: Uint8Array, positionBytes: number): number;
}

/** Wraps an in-memory buffer as a source. */
export function bufferSource(path: string, bytes: Uint8Array): ByteSource {
  return {
    path,
    read(into, positionBytes) {
      const chunk = bytes.subarray(positionBytes, positionBytes + into.length);
      into.set(chunk);
      return chunk.length;
    },
  };
}

export const DEFAULT_WINDOW_BYTES = 0x4_0000;

/** A buffered range of a source. `memory[i]` is the byte at `baseBytes + i`, for `i` below `filledBytes`. */
export class ByteWindow {
  memory: Buffer;
  /** A view of `memory`. */
  view: DataView;
  baseBytes = 0;
  filledBytes = 0;
  private readonly source: ByteSource;
  private sourceEnded = false;

  constructor(source: ByteSource, capacityBytes = DEFAULT_WINDOW_BYTES) {
    this.source = source;
    this.memory = Buffer.allocUnsafe(capacityBytes);
    this.view = viewOf(this.memory);
  }

  /**
   * Slides forward to `offsetBytes`, discarding earlier bytes, and reads until `bytes` bytes from there are buffered.
   * `memory` is replaced only if it is smaller than `bytes`. It grows only as data is actually read, so a corrupt
   * length cannot cause an allocation far beyond the file's size.
   *
   * @returns the number of bytes available from `offsetBytes`, which is less than `bytes` only at the end of the source
   */
  ensure(offsetBytes: number, bytes: number): number {
    const available = this.baseBytes + this.filledBytes - offsetBytes;
    if (available >= bytes || (this.sourceEnded && available >= 0)) return available;
    this.slideTo(offsetBytes);
    while (this.filledBytes < bytes) {
      if (this.filledBytes === this.memory.length) this.grow();
      const free = this.memory.subarray(this.filledBytes);
      const read = this.source.read(free, this.baseBytes + this.filledBytes);
      if (read === 0) {
        this.sourceEnded = true;
        break;
      }
      this.filledBytes += read;
    }
    return this.filledBytes;
  }

  private slideTo(offsetBytes: number): void {
    const retainedBytes = Math.max(0, this.baseBytes + this.filledBytes - offsetBytes);
    if (retainedBytes > 0) this.memory.copy(this.memory, 0, this.filledBytes - retainedBytes, this.filledBytes);
    this.baseBytes = offsetBytes;
    this.filledBytes = retainedBytes;
  }

  private grow(): void {
    const grown = Buffer.allocUnsafe(this.memory.length * 2);
    this.memory.copy(grown, 0, 0, this.filledBytes);
    this.memory = grown;
    this.view = viewOf(grown);
  }
}

const viewOf = (memory: Buffer): DataView => new DataView(memory.buffer, memory.byteOffset, memory.length);
