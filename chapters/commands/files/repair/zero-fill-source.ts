/** A file of which the disk can't read all any more. */
import { DiskError } from '#00-introduction/world.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';

/** What a disk that fails is asked for again. */
const PIECE_BYTES = 0x1000;

/** The same with zeros where the disk fails: a reader finds damage there, and goes on behind it. */
export function withZerosForErrors(file: ByteSource): ByteSource {
  return {
    path: file.path,
    read(into, positionBytes) {
      const whole = readIfPossible(file, into, positionBytes);
      if (whole !== null) return whole;
      // Up to the next border: what is asked for then is a piece of the disk, or several.
      const piece = into.subarray(0, PIECE_BYTES - (positionBytes % PIECE_BYTES));
      const readBytes = readIfPossible(file, piece, positionBytes);
      if (readBytes !== null) return readBytes;
      piece.fill(0);
      return piece.length;
    },
  };
}

function readIfPossible(file: ByteSource, into: Uint8Array, positionBytes: number): number | null {
  try {
    return file.read(into, positionBytes);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'EIO') return null;
    throw error;
  }
}
