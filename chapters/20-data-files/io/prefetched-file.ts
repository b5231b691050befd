/**
 * A prefetching file wrapper that lets this chapter's synchronous readers run in a server without blocking on the disk.
 * The caller awaits `prefetch`, and `read` then copies from memory. Reading a range that was not prefetched still
 * works, but blocks.
 */
import { Buffer } from 'node:buffer';
import type { DiskFile } from '#00-introduction/world.js';
import { SEAL_BYTES } from '#20-data-files/snapshot-format.js';

const PAGE_BYTES = 0x10_0000;

/** What the snapshot readers need of an open file. */
export type ReadableFile = Pick<DiskFile, 'path' | 'sizeBytes' | 'read'>;

export class PrefetchedFile implements ReadableFile {
  readonly path: string;
  private readonly file: DiskFile;
  private readonly size: number;
  /** Keyed by page number. A page is evicted once the reader has passed it. */
  private readonly pages = new Map<number, Buffer>();
  /** The length of the contiguous prefix of the file that has been read. */
  private consumedBytes = 0;

  /** @param file must not change, and is closed by the caller */
  constructor(file: DiskFile) {
    this.path = file.path;
    this.file = file;
    this.size = file.sizeBytes();
  }

  /**
   * Loads what the reader needs next, and the end of the file, which shows whether a snapshot is complete.
   * @throws {DiskError} (as a rejection)
   */
  async prefetch(aheadBytes: number): Promise<void> {
    await this.load(this.consumedBytes, Math.min(this.size, this.consumedBytes + aheadBytes));
    await this.load(Math.max(0, this.size - SEAL_BYTES), this.size);
  }

  sizeBytes(): number {
    return this.size;
  }

  read(into: Uint8Array, positionBytes: number): number {
    const endBytes = Math.min(this.size, positionBytes + into.length);
    let at = positionBytes;
    while (at < endBytes) {
      const rest = into.subarray(at - positionBytes, endBytes - positionBytes);
      const page = this.pages.get(pageOf(at));
      const count = page ? page.copy(rest, 0, Math.min(page.length, at % PAGE_BYTES)) : this.file.read(rest, at);
      if (count === 0) break;
      at += count;
    }
    if (positionBytes <= this.consumedBytes) {
      for (let page = pageOf(positionBytes); page < pageOf(at); page++) this.pages.delete(page);
      this.consumedBytes = at;
    }
    return at - positionBytes;
  }

  private async load(startBytes: number, endBytes: number): Promise<void> {
    for (let page = pageOf(startBytes); page * PAGE_BYTES < endBytes; page++) {
      if (this.pages.has(page)) continue;
      const positionBytes = page * PAGE_BYTES;
      const bytes = Buffer.allocUnsafe(Math.min(PAGE_BYTES, this.size - positionBytes));
      let filledBytes = 0;
      while (filledBytes < bytes.length) {
        const count = await this.file.readAsync(bytes.subarray(filledBytes), positionBytes + filledBytes);
        if (count === 0) break;
        filledBytes += count;
      }
      this.pages.set(page, bytes.subarray(0, filledBytes));
    }
  }
}

const pageOf = (positionBytes: number): number => Math.floor(positionBytes / PAGE_BYTES);
