/** The platform's CRC-32. A browser has none, so callers must be able to do without it. */

/** Like `crc32` of `node:zlib`: `value` and the result are finished, unsigned checksums. */
type Crc32 = (bytes: Uint8Array, value: number) => number;

export let nativeCrc32: Crc32 | null = null;

export function setNativeCrc32(crc32: Crc32): void {
  nativeCrc32 = crc32;
}
