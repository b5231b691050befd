/**
 * Compresses and decompresses Snappy blocks with hysnappy, a WebAssembly codec that runs in Node and in browsers. A block
 * starts with its uncompressed length, which is checked against a limit before any memory is allocated.
 */
import { Buffer } from 'node:buffer';
import { snappyCompressor, snappyUncompressor } from 'hysnappy';

/** The block size of snappy-java, which Apache ZooKeeper uses. */
export const MAX_INPUT_BLOCK_BYTES = 0x8000;

// Instantiated on first use, because most servers never compress with Snappy.
let compress: ReturnType<typeof snappyCompressor> | undefined;
let uncompress: ReturnType<typeof snappyUncompressor> | undefined;

/** @param bytes at most `MAX_INPUT_BLOCK_BYTES` */
export function compressBlock(bytes: Buffer): Buffer {
  compress ??= snappyCompressor();
  return toBuffer(compress(bytes));
}

/** @returns null if the block is corrupt, or longer than `maxBytes` when uncompressed */
export function decompressBlock(compressed: Buffer, maxBytes: number): Buffer | null {
  const lengthBytes = readLength(compressed);
  if (lengthBytes > maxBytes) return null;
  // Outside the `try`: a runtime without WebAssembly must not make a valid snapshot look corrupt.
  uncompress ??= snappyUncompressor();
  try {
    return toBuffer(uncompress(compressed, lengthBytes));
  } catch {
    return null;
  }
}

/** Reads the little-endian base-128 varint at the start of a block; returns infinity if it is malformed. */
function readLength(compressed: Buffer): number {
  let length = 0;
  for (const [index, byte] of compressed.subarray(0, 5).entries()) {
    length += (byte & 0x7f) * 2 ** (7 * index);
    if (byte < 0x80) return length;
  }
  return Number.POSITIVE_INFINITY;
}

const toBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
