/**
 * Conversions between a 64-bit long and its two 32-bit halves. They go through a shared typed array because bigint
 * arithmetic allocates several temporaries, and a server converts about a dozen longs per write.
 */
import type { Buffer } from 'node:buffer';

const long = new BigInt64Array([1n]);
const ints = new Int32Array(long.buffer);
const [LOWER, UPPER] = ints[0] === 1 ? [0, 1] : [1, 0];

/** The upper 32 bits, as a signed int. */
export function upperInt(value: bigint): number {
  long[0] = value;
  return ints[UPPER] as number;
}

/** The lower 32 bits, as a signed int. */
export function lowerInt(value: bigint): number {
  long[0] = value;
  return ints[LOWER] as number;
}

/** Combines two halves into a long. Only the low 32 bits of each argument are used. */
export function longOf(upper: number, lower: number): bigint {
  ints[UPPER] = upper;
  ints[LOWER] = lower;
  return long[0] as bigint;
}

/** Like `Buffer.readBigInt64BE`, but about twice as fast. */
export const readLongAt = (bytes: Buffer, offset: number): bigint =>
  longOf(bytes.readInt32BE(offset), bytes.readInt32BE(offset + 4));

/** Like `Buffer.writeBigInt64BE`, but about twice as fast. */
export function writeLongAt(bytes: Buffer, offset: number, value: bigint): void {
  bytes.writeInt32BE(upperInt(value), offset);
  bytes.writeInt32BE(lowerInt(value), offset + 4);
}
