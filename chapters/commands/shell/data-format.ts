/** What a node holds, as text and as a value for JSON. */
import { Buffer, isUtf8 } from 'node:buffer';

/** Apache's shell says null for a node without data, too. */
export const formatData = (data: Buffer | null): string => (data === null ? 'null' : data.toString());

/** Text as it is; bytes that are no text in base64, which a reader can tell from text. */
export type JsonData = string | null | { readonly base64: string };

export const dataToJson = (data: Buffer | null): JsonData =>
  data === null ? null : isUtf8(data) ? data.toString() : { base64: data.toString('base64') };

export const dataFromJson = (data: JsonData): Buffer | string | null =>
  typeof data === 'object' && data !== null ? Buffer.from(data.base64, 'base64') : data;

const ROW_BYTES = 16;

/** Offset, bytes and characters, 16 in a row. */
export function hexDump(data: Buffer): string {
  const rows: string[] = [];
  for (let offset = 0; offset < data.length; offset += ROW_BYTES) {
    const row = [...data.subarray(offset, offset + ROW_BYTES)];
    const bytes = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const characters = row.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('');
    rows.push(`${offset.toString(16).padStart(8, '0')}  ${bytes.padEnd(3 * ROW_BYTES - 1)}  ${characters}`);
  }
  return rows.join('\n');
}
