/** Formats record values for the log and snapshot dumps: 64-bit integers in hex, and data as its size. */
import { Buffer } from 'node:buffer';
import { hex } from '#06-network-protocol/ids.js';
import { printable } from '#runtime/printable.js';

/** `path "/a", data 3 bytes, acl [perms 31, id (scheme "world", id "anyone")]` */
export function formatRecord(record: object): string {
  return Object.entries(record)
    .map(([name, value]) => `${name} ${formatValue(value)}`)
    .join(', ');
}

/** `0x2a` */
export const formatHex = (value: bigint): string => `0x${hex(value)}`;

/** `"/a"` */
export const formatQuoted = (text: string): string => printable(JSON.stringify(text));

/** Whether `Date` can represent the time. A transaction's time field may hold any 64-bit value. */
export const isValidTime = (timeMs: number): boolean => Math.abs(timeMs) <= MAX_TIME_MS;
const MAX_TIME_MS = 8.64e15;

/** @param timeMs milliseconds since the Unix epoch */
export const formatIsoTime = (timeMs: number): string =>
  isValidTime(timeMs) ? new Date(timeMs).toISOString() : `${timeMs} ms`;

export function formatSize(data: Uint8Array | null): string {
  return data === null ? 'null' : `${data.length} ${data.length === 1 ? 'byte' : 'bytes'}`;
}

function formatValue(value: unknown): string {
  if (typeof value === 'bigint') return formatHex(value);
  if (Buffer.isBuffer(value)) return formatSize(value);
  if (Array.isArray(value)) return `[${value.map(formatElement).join('; ')}]`;
  if (typeof value === 'object' && value !== null) return `(${formatRecord(value)})`;
  return typeof value === 'string' ? formatQuoted(value) : `${value}`;
}

function formatElement(value: unknown): string {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? formatRecord(value)
    : formatValue(value);
}
