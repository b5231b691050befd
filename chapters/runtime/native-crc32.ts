/** The platform's CRC-32, which a browser does not have. On Node.js, package.json substitutes node/native-crc32.node.ts. */

/** Like `crc32` of `node:zlib`: `value` and the result are finished, unsigned checksums. */
export const nativeCrc32: ((bytes: Uint8Array, value: number) => number) | null = null;
