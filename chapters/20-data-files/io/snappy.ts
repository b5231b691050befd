/**
 * Blocks of Snappy: a way to pack that is quick rather than thorough. A block is its length when unpacked, and then
 * steps, each either new bytes or a copy of bytes that were there a little earlier.
 *
 *     length   7 bits a byte, the lowest first; the highest bit says that more follow
 *     step     the lowest 2 bits of its first byte say which:
 *       0      new bytes: 6 bits are their number less 1; from 60 on, that number follows in 1 to 4 bytes
 *       1      a copy of 4 to 11 bytes (3 bits), from as far back as 11 bits say: 3 here and 8 in the next byte
 *       2, 3   a copy of 1 to 64 bytes (6 bits), from as far back as the next 2 or 4 bytes say
 */
import { Buffer } from 'node:buffer';

/**
 * @param maxBytes a longer block is not unpacked
 * @returns null when the block is damaged, or too long
 */
export function decompressBlock(compressed: Buffer, maxBytes: number): Buffer | null {
  const [lengthBytes, start] = readLength(compressed);
  if (lengthBytes > maxBytes) return null;
  const output = Buffer.allocUnsafe(lengthBytes);
  let to = 0;
  for (let at = start; at < compressed.length; ) {
    const tag = compressed[at++] as number;
    const kind = tag & 3;
    const operandBytes = kind === 0 ? Math.max(0, (tag >> 2) - 59) : kind === 3 ? 4 : kind;
    if (at + operandBytes > compressed.length) return null;
    const operand = operandBytes === 0 ? tag >> 2 : compressed.readUIntLE(at, operandBytes);
    at += operandBytes;
    if (kind === 0) {
      const count = operand + 1;
      if (at + count > compressed.length || to + count > lengthBytes) return null;
      compressed.copy(output, to, at, at + count);
      at += count;
      to += count;
    } else {
      const count = kind === 1 ? ((tag >> 2) & 7) + 4 : (tag >> 2) + 1;
      const distance = kind === 1 ? ((tag >> 5) << 8) | operand : operand;
      if (distance === 0 || distance > to || to + count > lengthBytes) return null;
      // One by one: the copy may reach into itself, and repeats a pattern then.
      for (const end = to + count; to < end; to++) output[to] = output[to - distance] as number;
    }
  }
  return to === lengthBytes ? output : null;
}

/** @returns the length, infinite when it is none, and where the steps begin */
function readLength(compressed: Buffer): [lengthBytes: number, start: number] {
  let length = 0;
  for (let at = 0; at < 5 && at < compressed.length; at++) {
    const byte = compressed[at] as number;
    length += (byte & 0x7f) * 2 ** (7 * at);
    if (byte < 0x80) return [length, at + 1];
  }
  return [Number.POSITIVE_INFINITY, 0];
}

/** More could not be reached by the 2 bytes of a copy, nor found in the table. */
export const MAX_INPUT_BLOCK_BYTES = 0x8000;

const TABLE_BITS = 14;
/** For the hash of four bytes, where they stood last, plus 1. */
const hashTable = new Uint16Array(1 << TABLE_BITS);

/** @param bytes at most `MAX_INPUT_BLOCK_BYTES` */
export function compressBlock(bytes: Buffer): Buffer {
  const { length } = bytes;
  // New bytes are the worst: up to 5 for the length, and up to 3 before each run of them, which a copy has paid for.
  const compressed = Buffer.allocUnsafe(32 + length + Math.ceil(length / 6));
  let to = writeLength(compressed, length);
  hashTable.fill(0);
  let literalStart = 0;
  for (let at = 0; at + 4 <= length; ) {
    const word = bytes.readInt32LE(at);
    const hash = Math.imul(word, 0x1e35a7bd) >>> (32 - TABLE_BITS);
    const candidate = (hashTable[hash] as number) - 1;
    hashTable[hash] = at + 1;
    if (candidate < 0 || bytes.readInt32LE(candidate) !== word) {
      // Where nothing repeats, steps become longer.
      at += 1 + ((at - literalStart) >> 5);
      continue;
    }
    let end = at + 4;
    while (end < length && bytes[end] === bytes[end - at + candidate]) end++;
    to = writeLiteral(compressed, to, bytes, literalStart, at);
    to = writeCopy(compressed, to, at - candidate, end - at);
    at = end;
    literalStart = end;
  }
  return compressed.subarray(0, writeLiteral(compressed, to, bytes, literalStart, length));
}

function writeLength(compressed: Buffer, length: number): number {
  let to = 0;
  for (let remaining = length; ; remaining >>= 7) {
    compressed[to++] = remaining < 0x80 ? remaining : (remaining & 0x7f) | 0x80;
    if (remaining < 0x80) return to;
  }
}

function writeLiteral(compressed: Buffer, at: number, bytes: Buffer, from: number, end: number): number {
  let to = at;
  const lengthMinusOne = end - from - 1;
  if (lengthMinusOne < 0) return to;
  if (lengthMinusOne < 60) compressed[to++] = lengthMinusOne << 2;
  else {
    compressed[to++] = 61 << 2;
    to = compressed.writeUInt16LE(lengthMinusOne, to);
  }
  bytes.copy(compressed, to, from, end);
  return to + end - from;
}

function writeCopy(compressed: Buffer, at: number, distance: number, count: number): number {
  let to = at;
  for (let remaining = count; remaining > 0; remaining -= 64) {
    compressed[to++] = ((Math.min(remaining, 64) - 1) << 2) | 2;
    to = compressed.writeUInt16LE(distance, to);
  }
  return to;
}
