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
export function unpackBlock(packed: Buffer, maxBytes: number): Buffer | null {
  const [lengthBytes, start] = readLength(packed);
  if (lengthBytes > maxBytes) return null;
  const unpacked = Buffer.allocUnsafe(lengthBytes);
  let to = 0;
  for (let at = start; at < packed.length; ) {
    const first = packed[at++] as number;
    const kind = first & 3;
    const wide = kind === 0 ? Math.max(0, (first >> 2) - 59) : kind === 3 ? 4 : kind;
    if (at + wide > packed.length) return null;
    const number = wide === 0 ? first >> 2 : packed.readUIntLE(at, wide);
    at += wide;
    if (kind === 0) {
      const count = number + 1;
      if (at + count > packed.length || to + count > lengthBytes) return null;
      packed.copy(unpacked, to, at, at + count);
      at += count;
      to += count;
    } else {
      const count = kind === 1 ? ((first >> 2) & 7) + 4 : (first >> 2) + 1;
      const back = kind === 1 ? ((first >> 5) << 8) | number : number;
      if (back === 0 || back > to || to + count > lengthBytes) return null;
      // One by one: the copy may reach into itself, and repeats a pattern then.
      for (const end = to + count; to < end; to++) unpacked[to] = unpacked[to - back] as number;
    }
  }
  return to === lengthBytes ? unpacked : null;
}

/** @returns the length, infinite when it is none, and where the steps begin */
function readLength(packed: Buffer): [lengthBytes: number, start: number] {
  let length = 0;
  for (let at = 0; at < 5 && at < packed.length; at++) {
    const byte = packed[at] as number;
    length += (byte & 0x7f) * 2 ** (7 * at);
    if (byte < 0x80) return [length, at + 1];
  }
  return [Number.POSITIVE_INFINITY, 0];
}

/** More could not be reached by the 2 bytes of a copy, nor found in the table. */
export const MAX_PACKED_AT_ONCE_BYTES = 0x8000;

const TABLE_BITS = 14;
/** For the hash of four bytes, where they stood last, plus 1. */
const lastSeen = new Uint16Array(1 << TABLE_BITS);

/** @param bytes at most `MAX_PACKED_AT_ONCE_BYTES` */
export function packBlock(bytes: Buffer): Buffer {
  const { length } = bytes;
  // New bytes are the worst: up to 5 for the length, and up to 3 before each run of them, which a copy has paid for.
  const packed = Buffer.allocUnsafe(32 + length + Math.ceil(length / 6));
  let to = writeLength(packed, length);
  lastSeen.fill(0);
  let newFrom = 0;
  for (let at = 0; at + 4 <= length; ) {
    const word = bytes.readInt32LE(at);
    const hash = Math.imul(word, 0x1e35a7bd) >>> (32 - TABLE_BITS);
    const earlier = (lastSeen[hash] as number) - 1;
    lastSeen[hash] = at + 1;
    if (earlier < 0 || bytes.readInt32LE(earlier) !== word) {
      // Where nothing repeats, steps become longer.
      at += 1 + ((at - newFrom) >> 5);
      continue;
    }
    let end = at + 4;
    while (end < length && bytes[end] === bytes[end - at + earlier]) end++;
    to = writeNew(packed, to, bytes, newFrom, at);
    to = writeCopy(packed, to, at - earlier, end - at);
    at = end;
    newFrom = end;
  }
  return packed.subarray(0, writeNew(packed, to, bytes, newFrom, length));
}

function writeLength(packed: Buffer, length: number): number {
  let to = 0;
  for (let left = length; ; left >>= 7) {
    packed[to++] = left < 0x80 ? left : (left & 0x7f) | 0x80;
    if (left < 0x80) return to;
  }
}

function writeNew(packed: Buffer, at: number, bytes: Buffer, from: number, end: number): number {
  let to = at;
  const number = end - from - 1;
  if (number < 0) return to;
  if (number < 60) packed[to++] = number << 2;
  else {
    packed[to++] = 61 << 2;
    to = packed.writeUInt16LE(number, to);
  }
  bytes.copy(packed, to, from, end);
  return to + end - from;
}

function writeCopy(packed: Buffer, at: number, back: number, count: number): number {
  let to = at;
  for (let left = count; left > 0; left -= 64) {
    packed[to++] = ((Math.min(left, 64) - 1) << 2) | 2;
    to = packed.writeUInt16LE(back, to);
  }
  return to;
}
