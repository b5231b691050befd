/** Hex helpers for writing and displaying bytes in checks. Spaces in hex strings are ignored. */
import { Buffer } from 'node:buffer';

/** For example `00 00 00 02 77 31`. Long input is truncated. */
export function toHex(bytes: Uint8Array): string {
  const hex = Buffer.from(bytes.subarray(0, MAX_DISPLAY_BYTES))
    .toString('hex')
    .replace(/..(?=.)/g, '$& ');
  return bytes.length > MAX_DISPLAY_BYTES ? `${hex} … (${bytes.length} bytes)` : hex;
}

const MAX_DISPLAY_BYTES = 48;

export const fromHex = (...hex: readonly string[]): Buffer => Buffer.from(hex.join('').replaceAll(' ', ''), 'hex');

export const int = (value: number): string => (value >>> 0).toString(16).padStart(8, '0');

export const long = (value: bigint): string => BigInt.asUintN(64, value).toString(16).padStart(16, '0');

/** A length-prefixed ASCII string. */
export const text = (value: string): string => int(value.length) + Buffer.from(value, 'latin1').toString('hex');

/** Adds a length prefix. @param content hex without spaces */
export const framed = (content: string): string => int(content.length / 2) + content;
