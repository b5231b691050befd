/** A file of which the disk can't read all any more. */
import { DiskError } from '#00-introduction/world.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';

/** What a disk that fails is asked for again. */
const BLOCK_BYTES = 0x1000;

/** The same with zeros where the disk fails: a reader finds damage there, and goes on behind it. */
export function zeroFillReadErrors(file: ByteSource): ByteSource {
  return {
    path: file.path,
    read(into, positionBytes) {
      const count = tryRead(file, into, positionBytes);
      if (count !== null) return count;
      // Up to the next border: what is asked for then is a piece of the disk, or several.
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
