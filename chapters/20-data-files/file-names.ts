/**
 * The names of the files in a data directory. A log is named after its first zxid. A snapshot is named after the last
 * zxid that had been applied when the snapshot began:
 *
 *     version-2/log.1  version-2/log.2a3  version-2/snapshot.0  version-2/snapshot.2a2  version-2/snapshot.3ff.gz
 *
 * These functions ignore all other names, such as `currentEpoch`, editor backups and `snapshot.5.tmp`.
 *
 * @apache server.persistence.Util
 */
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';

/** The subdirectory of `dataDir` and `dataLogDir` that holds the data files. The number is the format version. */
export const VERSION_DIR = 'version-2';

/** The values of `snapshot.compression.method`. Each codec is also a file extension. */
export type SnapshotCompression = 'none' | 'gz' | 'snappy';

export interface LogFileName {
  readonly name: string;
  /** The zxid of the first transaction in the file. */
  readonly zxid: Zxid;
}

export interface SnapshotFileName {
  readonly name: string;
  /** The file reflects every transaction up to this zxid, and possibly parts of later ones. */
  readonly zxid: Zxid;
  readonly compression: SnapshotCompression;
}

export function formatLogName(firstZxid: Zxid): string {
  return `log.${hex(firstZxid)}`;
}

export function formatSnapshotName(lastZxid: Zxid, compression: SnapshotCompression = 'none'): string {
  const name = `snapshot.${hex(lastZxid)}`;
  return compression === 'none' ? name : `${name}.${compression}`;
}

/** @returns null if `name` is not a log file name */
export function parseLogName(name: string): LogFileName | null {
  const match = /^log\.([0-9a-fA-F]{1,16})$/.exec(name);
  const id = match && parseZxid(match[1] as string);
  return id === null ? null : { name, zxid: id };
}

/** @returns null if `name` is not a snapshot file name */
export function parseSnapshotName(name: string): SnapshotFileName | null {
  const match = /^snapshot\.([0-9a-fA-F]{1,16})(?:\.(gz|snappy))?$/.exec(name);
  const id = match && parseZxid(match[1] as string);
  if (!match || id === null) return null;
  return { name, zxid: id, compression: (match[2] as 'gz' | 'snappy' | undefined) ?? 'none' };
}

/** Returns the logs among `names`, oldest first. */
export function sortLogNames(names: Iterable<string>): LogFileName[] {
  return parseAll(names, parseLogName).sort(byZxid);
}

/** Returns the snapshots among `names`, newest first, which is the order in which recovery tries them. */
export function sortSnapshotNames(names: Iterable<string>): SnapshotFileName[] {
  return parseAll(names, parseSnapshotName).sort((a, b) => byZxid(b, a));
}

/**
 * Returns the logs that may contain transactions from `fromZxid` on: the last log that starts at or before it, and all
 * later ones.
 *
 * @param logs oldest first
 */
export function logsFrom(logs: readonly LogFileName[], fromZxid: Zxid): readonly LogFileName[] {
  const first = logs.findLastIndex((log) => log.zxid <= fromZxid);
  return first === -1 ? logs : logs.slice(first);
}

function parseAll<T>(names: Iterable<string>, parse: (name: string) => T | null): T[] {
  const parsed: T[] = [];
  for (const name of names) {
    const file = parse(name);
    if (file !== null) parsed.push(file);
  }
  return parsed;
}

function byZxid(a: { readonly zxid: Zxid }, b: { readonly zxid: Zxid }): number {
  return a.zxid < b.zxid ? -1 : a.zxid > b.zxid ? 1 : 0;
}

/** A zxid is a signed 64-bit integer, so larger values are rejected. */
function parseZxid(digits: string): Zxid | null {
  const value = BigInt(`0x${digits}`);
  return value >> 63n === 0n ? zxid(value) : null;
}
