/** What a purge must not do, looked at on a simulated disk: for its tests, and for the lab. */
import type { Disk } from '#00-introduction/world.js';
import { logsFrom, type SnapshotFileName, sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import type { DataDirectories } from '#32-storage/truncate-log.js';

/**
 * Looks for transactions that are in no log, though a snapshot from before them is in the folder.
 * @param last the last transaction that was acknowledged; their numbers follow each other
 * @returns the first one that is missing, and after which snapshot; null when there is none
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

/** Changes a bit of a snapshot, as a disk does that grows old. */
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
