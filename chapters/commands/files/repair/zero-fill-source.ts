/** A `ByteSource` wrapper for files with unreadable disk blocks. */
import { DiskError } from '#00-introduction/world.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';

/** The granularity at which a failed read is retried. */
const BLOCK_BYTES = 0x1000;

/** Substitutes zeros for blocks that fail with EIO, so a reader sees corruption there and can continue after it. */
export function zeroFillReadErrors(file: ByteSource): ByteSource {
  return {
    path: file.path,
    read(into, positionBytes) {
      const count = tryRead(file, into, positionBytes);
      if (count !== null) return count;
      // Retry only up to the next block boundary, so that later reads are block-aligned.
      const block = into.subarray(0, BLOCK_BYTES - (positionBytes % BLOCK_BYTES));
      const readBytes = tryRead(file, block, positionBytes);
      if (readBytes !== null) return readBytes;
      block.fill(0);
      return block.length;
    },
  };
}

function tryRead(file: ByteSource, into: Uint8Array, positionBytes: number): number | null {
  try {
    return file.read(into, positionBytes);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'EIO') return null;
    throw error;
  }
}
