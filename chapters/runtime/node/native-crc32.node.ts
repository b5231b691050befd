/** What `#runtime/native-crc32.js` resolves to on Node.js. */

/** Loads zlib on first use, which most programs never get to. */
export const nativeCrc32 = (bytes: Uint8Array, value: number): number =>
  process.getBuiltinModule('node:zlib').crc32(bytes, value);
