/** Helpers for the purge tests and lab 27: detect gaps in the logs on a simulated disk, and corrupt snapshots. */
import type { Disk } from '#00-introduction/world.js';
import { logsFrom, type SnapshotFileName, sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';

/**
 * Looks for a transaction that is in no log although the directory has a snapshot that precedes it.
 * @param last the zxid of the last acknowledged transaction; zxids are assumed to be consecutive
 * @returns the first missing zxid and the snapshot that it follows, or null if there is no gap
 */
export function findGap(
  disk: Disk,
  { snapshotDirectory, logDirectory }: DataDirectories,
  last: number,
): { readonly snapshot: string; readonly zxid: number } | null {
  const logs = sortLogNames(disk.list(logDirectory));
  for (const { name, zxid } of sortSnapshotNames(disk.list(snapshotDirectory))) {
    const logged = new Set(logsFrom(logs, zxid).flatMap((log) => readZxids(disk, `${logDirectory}/${log.name}`)));
    for (let next = Number(zxid) + 1; next <= last; next++)
      if (!logged.has(next)) return { snapshot: name, zxid: next };
  }
  return null;
}

function readZxids(disk: Disk, path: string): number[] {
  const source = bufferSource(path, disk.readFile(path));
  const log = readTxnLog(source, { isLastLog: true, onTornTail: 'cut', checkPadding: false });
  return [...log].map(({ transaction }) => Number(transaction.header.zxid));
}

/** Flips one bit of a snapshot to simulate bit rot. */
export function corruptSnapshot(
  disk: Disk,
  { snapshotDirectory }: DataDirectories,
  { name }: SnapshotFileName,
  at: number,
): void {
  const path = `${snapshotDirectory}/${name}`;
  const bytes = disk.readFile(path);
  const offset = at % bytes.length;
  bytes.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
  const file = disk.open(path, 'write');
  file.writeNow(bytes, 0);
  file.syncNow();
  file.close();
}
