/**
 * Preallocates a log file with zeros. An fsync then has no new file size to persist, which roughly halves its latency.
 * The zeros also mark the end of the log for readers.
 *
 * @apache server.persistence.FilePadding
 */
import { Buffer } from 'node:buffer';
import { DiskError, type DiskFile } from '#00-introduction/world.js';
import { FILE_HEADER_BYTES } from '#20-data-files/txn-log-format.js';

/** The largest preallocation step, small enough not to delay the concurrent fsync. */
const ZEROES = Buffer.alloc(0x2_0000);

export class FilePadding {
  private readonly preAllocSizeBytes: number;
  private preallocatedBytes = 0;
  private previousEndBytes = 0;

  constructor(preAllocSizeBytes: number) {
    this.preAllocSizeBytes = preAllocSizeBytes;
  }

  onNewFile(): void {
    this.preallocatedBytes = FILE_HEADER_BYTES;
    this.previousEndBytes = FILE_HEADER_BYTES;
  }

  /**
   * @param endBytes where the file's last entry ends
   * @returns the write; null if none is needed
   */
  padFile(file: DiskFile, endBytes: number): Promise<unknown> | null {
    const padding = this.nextPadding(endBytes);
    return padding === null ? null : file.write(padding.bytes, padding.at).catch(ignoreDiskFull);
  }

  /** Like `padFile`, but blocks. */
  padFileNow(file: DiskFile, endBytes: number): void {
    const padding = this.nextPadding(endBytes);
    try {
      if (padding !== null) file.writeNow(padding.bytes, padding.at);
    } catch (error) {
      ignoreDiskFull(error);
    }
  }

  /** Returns the next zeros to preallocate, or null while at least half a step remains. */
  private nextPadding(endBytes: number): Padding | null {
    const batchBytes = endBytes - this.previousEndBytes;
    this.previousEndBytes = endBytes;
    // Another batch of this size would outrun the zeros, which would only add to what the disk has to write.
    if (batchBytes > ZEROES.length / 2) return null;
    const stepBytes = Math.min(this.preAllocSizeBytes, ZEROES.length);
    if (stepBytes <= 0 || this.preallocatedBytes - endBytes >= stepBytes / 2) return null;
    const at = Math.max(this.preallocatedBytes, endBytes);
    const bytes = ZEROES.subarray(0, stepBytes - (at % stepBytes));
    this.preallocatedBytes = at + bytes.length;
    return { bytes, at };
  }
}

interface Padding {
  readonly bytes: Buffer;
  /** The file offset in bytes. */
  readonly at: number;
}

/** Preallocation may fail on a full disk, or at a quota or a file size limit, while the entries themselves still fit. */
function ignoreDiskFull(error: unknown): void {
  if (!(error instanceof DiskError) || !['ENOSPC', 'EDQUOT', 'EFBIG'].includes(error.code)) throw error;
}
