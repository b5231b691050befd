/**
 * Writes the result of a recovery plan into new directories. The snapshot is written last, under a temporary name until
 * it is complete, so a server cannot mistake an interrupted repair for a finished one.
 */

import type { Disk, DiskFile } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { writeEpochFile } from '#20-data-files/epoch-file.js';
import { formatLogName, formatSnapshotName } from '#20-data-files/file-names.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { decompress } from '#20-data-files/io/snapshot-compression.js';
import { detectCompression } from '#20-data-files/snapshot-format.js';
import { MAX_STORED_BYTES, txnLogHeader } from '#20-data-files/txn-log-format.js';
import { DataFiles } from '#32-storage/database/data-files.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { takeSnapshot } from '#32-storage/snapshot-task.js';
import { ensureDirectory } from '#32-storage/startup/data-directories.js';
import { markDataMissing } from '#32-storage/startup/data-missing.js';
import { lockNodesWithLostAcl } from '#32-storage/startup/lost-acls.js';
import { applyTransaction } from '#32-storage/tree-and-sessions.js';
import { writeReadableNodes } from '#commands/files/repair/corrupt-snapshot.js';
import type { LogSegment } from '#commands/files/repair/recoverable-log.js';
import type { BaseState, RecoveryPlan } from '#commands/files/repair/recovery-plan.js';
import { zeroFillReadErrors } from '#commands/files/repair/zero-fill-source.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { withFile } from '#runtime/with-file.js';

const UNFINISHED_PREFIX = 'unfinished.';

/**
 * @param into directories without logs or snapshots; they are created if necessary
 * @throws {DiskError} (as a rejection)
 */
export async function writeRecoveredData(
  disk: Disk,
  { base, log, isComplete, isDataMissing, epochs }: RecoveryPlan,
  into: DataDirectories,
): Promise<void> {
  const { snapshotDirectory, logDirectory } = into;
  for (const directory of [snapshotDirectory, logDirectory]) ensureDirectory(disk, directory, true);
  if (isDataMissing) markDataMissing(disk, snapshotDirectory);
  for (const segments of groupByFile(log.segments)) writeLog(disk, segments, logDirectory);
  disk.syncDirectory(logDirectory);
  for (const [name, epoch] of epochs) writeEpochFile(disk, `${snapshotDirectory}/${name}`, epoch);
  if (base.kind === 'empty') {
    const tree = DataTree.fresh({ extendedTypes: true });
    await takeSnapshot(disk, snapshotDirectory, tree, new Map(), { lastZxid: false });
  } else {
    const compression = base.kind === 'snapshot' ? withFile(disk, base.path, detectCompression) : 'none';
    const name = formatSnapshotName(base.file.zxid, compression);
    const unfinished = `${snapshotDirectory}/${UNFINISHED_PREFIX}${name}`;
    withFile(disk, base.path, (source) => copySnapshot(disk, source, base, unfinished));
    disk.rename(unfinished, `${snapshotDirectory}/${name}`);
    disk.syncDirectory(snapshotDirectory);
  }
  if (!isComplete) await writeFinalSnapshot(disk, into);
}

/** Startup refuses to replay across a gap, so this replays the logs itself and saves the result as a new snapshot. */
async function writeFinalSnapshot(disk: Disk, into: DataDirectories): Promise<void> {
  const settings = { extendedTypes: true, digest: false, maxElementBytes: MAX_STORED_BYTES, trustEmptySnapshot: true };
  const files = new DataFiles(disk, SILENT_LOG, { ...into, ...settings });
  const [snapshot] = files.snapshots;
  if (snapshot === undefined) return;
  const data = files.load(snapshot);
  for (const file of files.logs) {
    files.replay(file, false, (transaction) => {
      if (transaction.header.zxid > snapshot.zxid) applyTransaction(data, transaction);
    });
  }
  lockNodesWithLostAcl(data.tree, SILENT_LOG);
  // A server refuses a znode whose change is later than its last transaction.
  const { lastProcessedZxid } = data.tree;
  for (const [, node] of data.tree.entries()) if (node.mzxid > lastProcessedZxid) node.mzxid = lastProcessedZxid;
  await takeSnapshot(disk, into.snapshotDirectory, data.tree, data.sessionTimeoutsMs, { lastZxid: false });
}

function copySnapshot(disk: Disk, source: ByteSource, base: BaseState, path: string): void {
  if (base.kind === 'corrupt') {
    writeReadableNodes(decompress(zeroFillReadErrors(source)), base.endBytes, disk, path);
    return;
  }
  const file = disk.open(path, 'create');
  try {
    copyBytes(source, 0, Number.POSITIVE_INFINITY, file, 0);
    file.syncNow();
  } finally {
    file.close();
  }
}

/** Joins the segments of one log into a new log, named after its first zxid. */
function writeLog(disk: Disk, segments: readonly LogSegment[], directory: string): void {
  const [firstSegment] = segments;
  if (firstSegment === undefined) return;
  const file = disk.open(`${directory}/${formatLogName(firstSegment.firstZxid)}`, 'create');
  try {
    const header = txnLogHeader();
    file.writeNow(header, 0);
    let at = header.length;
    for (const { path, startBytes, endBytes } of segments) {
      at = withFile(disk, path, (source) => copyBytes(zeroFillReadErrors(source), startBytes, endBytes, file, at));
    }
    file.syncNow();
  } finally {
    file.close();
  }
}

/** @returns the next write offset in the target file */
function copyBytes(source: ByteSource, startBytes: number, endBytes: number, into: DiskFile, at: number): number {
  const chunk = new Uint8Array(0x4_0000);
  let written = at;
  for (let from = startBytes; from < endBytes;) {
    const read = source.read(chunk.subarray(0, Math.min(chunk.length, endBytes - from)), from);
    if (read === 0) break;
    into.writeNow(chunk.subarray(0, read), written);
    from += read;
    written += read;
  }
  return written;
}

function groupByFile(segments: readonly LogSegment[]): LogSegment[][] {
  const files: LogSegment[][] = [];
  for (const segment of segments) {
    const last = files.at(-1);
    if (last?.[0]?.path === segment.path) last.push(segment);
    else files.push([segment]);
  }
  return files;
}
