/** Formats node data as text, as JSON and as a hex dump. */
import { Buffer, isUtf8 } from 'node:buffer';

/** Prints `null` for a node with null data, as Apache's shell does. */
export const formatData = (data: Buffer | null): string => (data === null ? 'null' : data.toString());

/** Valid UTF-8 is a string. Other data is base64, wrapped in an object so that the two cannot be confused. */
export type JsonData = string | null | { readonly base64: string };

export const dataToJson = (data: Buffer | null): JsonData =>
  data === null ? null : isUtf8(data) ? data.toString() : { base64: data.toString('base64') };

export const dataFromJson = (data: JsonData): Buffer | string | null =>
  typeof data === 'object' && data !== null ? Buffer.from(data.base64, 'base64') : data;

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
