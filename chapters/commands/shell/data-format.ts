/** Converts node data to and from text, base64 and JSON, and formats it as a hex dump. */
import { Buffer } from 'node:buffer';
import { CommandLineError } from '#commands/shell/command-line.js';

/** The npm package `buffer`, which a browser uses, has no `isUtf8`. */
export const isUtf8 = (bytes: Buffer): boolean => Buffer.from(bytes.toString()).equals(bytes);

/** Prints `null` for a node with null data, as Apache's shell does. */
export const formatData = (data: Buffer | null): string => (data === null ? 'null' : data.toString());

/** Valid UTF-8 is a string. Other data is base64, wrapped in an object so that the two cannot be confused. */
export type JsonData = string | null | { readonly base64: string };

export const dataToJson = (data: Buffer | null): JsonData =>
  data === null ? null : isUtf8(data) ? data.toString() : { base64: data.toString('base64') };

/** @throws {CommandLineError} if the data cannot be stored exactly */
export function dataFromJson(data: JsonData): Buffer | string | null {
  if (data === null) return null;
  return typeof data === 'string' ? checkedText(data) : decodeBase64(data.base64);
}

/**
 * Accepts the URL-safe alphabet, any padding, and whitespace, which the `base64` program inserts.
 * @throws {CommandLineError} if `Buffer.from` would silently drop some of the data
 */
export function decodeBase64(text: string): Buffer {
  const data = Buffer.from(text, 'base64');
  const given = text.replaceAll(/[\s=]/g, '').replaceAll('-', '+').replaceAll('_', '/');
  if (given !== data.toString('base64').replaceAll('=', ''))
    throw new CommandLineError('The data is not valid base64.');
  return data;
}

/** Decodes UTF-8, and marks invalid bytes so that `checkedText` rejects the text that contains them. */
export const decodeText = (bytes: Buffer): string => (isUtf8(bytes) ? `${bytes}` : markInvalidBytes(`${bytes}`));

/** Node.js decodes invalid bytes as U+FFFD, which is a valid character. A lone surrogate is not. */
export const markInvalidBytes = (decoded: string): string => decoded.replaceAll('\ufffd', '\udcff');

/** @throws {CommandLineError} if the text has a lone surrogate, which UTF-8 cannot encode */
export function checkedText(text: string): string {
  if (text.isWellFormed()) return text;
  throw new CommandLineError(
    'The input is not valid UTF-8, or has a U+FFFD that may stand for invalid bytes. Use base64 with set -b, or a script in UTF-8.',
  );
}

const ROW_BYTES = 16;
const HEX_DUMP_HEADER = [
  '         +-------------------------------------------------+',
  '         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |',
] as const;
const HEX_DUMP_RULE = '+--------+-------------------------------------------------+----------------+';

/** Formats a table like zkCli's, with 16 bytes per row: the offset, the bytes in hex, and the printable characters. */
export function hexDump(data: Buffer): string {
  const rows: string[] = [];
  for (let offset = 0; offset < data.length; offset += ROW_BYTES) {
    const row = [...data.subarray(offset, offset + ROW_BYTES)];
    const bytes = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const characters = row.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('');
    const address = offset.toString(16).padStart(8, '0');
    rows.push(`|${address}| ${bytes.padEnd(3 * ROW_BYTES)}|${characters.padEnd(ROW_BYTES)}|`);
  }
  return rows.length === 0 ? '' : [...HEX_DUMP_HEADER, HEX_DUMP_RULE, ...rows, HEX_DUMP_RULE].join('\n');
}
