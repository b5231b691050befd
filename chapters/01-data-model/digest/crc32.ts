/**
 * CRC-32 as used by gzip and Ethernet. It uses slicing-by-8 (eight bytes per step, eight tables), because it runs over
 * all the data of every node that changes.
 *
 *     const crc = finishCrc32(updateCrc32(updateCrc32(CRC32_START, first, 0, 5), second, 0, 9));
 */

import { nativeCrc32 } from '#runtime/native-crc32.js';

export const CRC32_START = -1;

/** Below this length, the call costs more than it saves. */
const MIN_NATIVE_BYTES = 512;

/**
 * Updates a checksum with a range of bytes.
 * @param crc `CRC32_START`, or the result of the previous update
 * @param start inclusive
 * @param end exclusive
 */
export function updateCrc32(crc: number, bytes: Uint8Array, start: number, end: number): number {
  if (end - start >= MIN_NATIVE_BYTES && nativeCrc32) return ~nativeCrc32(bytes.subarray(start, end), ~crc >>> 0);
  const t = TABLES;
  let c = crc;
  let offset = start;
  for (const lastEight = end - 8; offset <= lastEight; offset += 8) {
    c =
      (t[1792 + ((c ^ (bytes[offset] as number)) & 0xff)] as number) ^
      (t[1536 + (((c >>> 8) ^ (bytes[offset + 1] as number)) & 0xff)] as number) ^
      (t[1280 + (((c >>> 16) ^ (bytes[offset + 2] as number)) & 0xff)] as number) ^
      (t[1024 + ((c >>> 24) ^ (bytes[offset + 3] as number))] as number) ^
      (t[768 + (bytes[offset + 4] as number)] as number) ^
      (t[512 + (bytes[offset + 5] as number)] as number) ^
      (t[256 + (bytes[offset + 6] as number)] as number) ^
      (t[bytes[offset + 7] as number] as number);
  }
  for (; offset < end; offset++) c = (c >>> 8) ^ (t[(c ^ (bytes[offset] as number)) & 0xff] as number);
  return c;
}

/** Updates a checksum with a big-endian 32-bit int, without serializing it to a buffer. */
export function updateCrc32ByInt(crc: number, value: number): number {
  const t = TABLES;
  return (
    (t[768 + ((crc ^ (value >>> 24)) & 0xff)] as number) ^
    (t[512 + (((crc >>> 8) ^ (value >>> 16)) & 0xff)] as number) ^
    (t[256 + (((crc >>> 16) ^ (value >>> 8)) & 0xff)] as number) ^
    (t[((crc >>> 24) ^ value) & 0xff] as number)
  );
}

/** Like `updateCrc32ByInt`, for two ints. */
export function updateCrc32ByInts(crc: number, first: number, second: number): number {
  const t = TABLES;
  return (
    (t[1792 + ((crc ^ (first >>> 24)) & 0xff)] as number) ^
    (t[1536 + (((crc >>> 8) ^ (first >>> 16)) & 0xff)] as number) ^
    (t[1280 + (((crc >>> 16) ^ (first >>> 8)) & 0xff)] as number) ^
    (t[1024 + (((crc >>> 24) ^ first) & 0xff)] as number) ^
    (t[768 + (second >>> 24)] as number) ^
    (t[512 + ((second >>> 16) & 0xff)] as number) ^
    (t[256 + ((second >>> 8) & 0xff)] as number) ^
    (t[second & 0xff] as number)
  );
}

/**
 * Updates a checksum with an ASCII string, one byte per character, without serializing it to a buffer.
 * @returns null if the string contains a non-ASCII character, which needs more than one byte
 */
export function updateCrc32ByAscii(crc: number, text: string): number | null {
  let c = crc;
  let combinedBits = 0;
  let offset = 0;
  for (const lastEight = text.length - 8; offset <= lastEight; offset += 8) {
    const c0 = text.charCodeAt(offset);
    const c1 = text.charCodeAt(offset + 1);
    const c2 = text.charCodeAt(offset + 2);
    const c3 = text.charCodeAt(offset + 3);
    const c4 = text.charCodeAt(offset + 4);
    const c5 = text.charCodeAt(offset + 5);
    const c6 = text.charCodeAt(offset + 6);
    const c7 = text.charCodeAt(offset + 7);
    combinedBits |= c0 | c1 | c2 | c3 | c4 | c5 | c6 | c7;
    c = updateCrc32ByInts(c, (c0 << 24) | (c1 << 16) | (c2 << 8) | c3, (c4 << 24) | (c5 << 16) | (c6 << 8) | c7);
  }
  for (; offset < text.length; offset++) {
    const unit = text.charCodeAt(offset);
    combinedBits |= unit;
    c = (c >>> 8) ^ (TABLES[(c ^ unit) & 0xff] as number);
  }
  return combinedBits < 0x80 ? c : null;
}

/** @returns the checksum as a signed 32-bit int */
export const finishCrc32 = (crc: number): number => ~crc;

const POLYNOMIAL = 0xedb88320;

/** Table k holds the effect on the checksum of a byte that is followed by k more bytes. */
const TABLES = createTables();

function createTables(): Int32Array {
  const tables = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let c = byte;
    for (let bit = 0; bit < 8; bit++) c = (c & 1) === 1 ? (c >>> 1) ^ POLYNOMIAL : c >>> 1;
    tables[byte] = c;
  }
  for (let offset = 256; offset < tables.length; offset++) {
    const previous = tables[offset - 256] as number;
    tables[offset] = (previous >>> 8) ^ (tables[previous & 0xff] as number);
  }
  return tables;
}
