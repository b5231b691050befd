/**
 * Writes a recovery plan into new folders. The snapshot comes last, under a name of its own until it is whole: should
 * anything stop this, no server takes what is there for all there was.
 */
import type { Disk, DiskFile } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { writeEpochFile } from '#20-data-files/epoch-file.js';
import { formatLogName, formatSnapshotName } from '#20-data-files/file-names.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { unpacked } from '#20-data-files/io/snapshot-compression.js';
import { MAX_STORED_BYTES, txnLogHeader } from '#20-data-files/txn-log-format.js';
import { StoredFiles } from '#32-storage/data-files.js';
import { makeDirectory } from '#32-storage/database.js';
import { takeSnapshot } from '#32-storage/snapshot-task.js';
import { lockNodesWithLostAcl } from '#32-storage/startup/lost-acls.js';
import { applyTo } from '#32-storage/tree-and-sessions.js';
import type { DataDirectories } from '#32-storage/truncate-log.js';
import { writeReadableNodes } from '#commands/files/repair/corrupt-snapshot.js';
import type { LogPiece } from '#commands/files/repair/recoverable-log.js';
import { type FirstState, type RecoveryPlan, withFile } from '#commands/files/repair/recovery-plan.js';
import { withZerosForErrors } from '#commands/files/repair/zero-fill-source.js';

const UNFINISHED = 'unfinished.';

/**
 * @param into folders without logs and snapshots; they are made if need be
 * @throws {DiskError} (as a rejection)
 */
export async function writeRecovered(
  disk: Disk,
  { first, log, isWhole, epochs }: RecoveryPlan,
  into: DataDirectories,
): Promise<void> {
  const { snapshotDirectory, logDirectory } = into;
  for (const directory of [snapshotDirectory, logDirectory]) makeDirectory(disk, directory, true);
  for (const pieces of byFile(log.pieces)) writeLog(disk, pieces, logDirectory);
  disk.syncDirectory(logDirectory);
  for (const [name, epoch] of epochs) writeEpochFile(disk, `${snapshotDirectory}/${name}`, epoch);
  if (first.kind === 'empty') {
    const tree = DataTree.fresh({ extendedTypes: true });
    await takeSnapshot(disk, snapshotDirectory, tree, new Map(), { lastZxid: false });
  } else {
    const name = formatSnapshotName(first.file.zxid, first.kind === 'snapshot' ? first.file.compression : 'none');
    const unfinished = `${snapshotDirectory}/${UNFINISHED}${name}`;
    withFile(disk, first.path, (source) => copySnapshot(disk, source, first, unfinished));
    disk.rename(unfinished, `${snapshotDirectory}/${name}`);
    disk.syncDirectory(snapshotDirectory);
  }
  if (!isWhole) await writeLastState(disk, into);
}

/** No start goes on where transactions are missing. So the state that comes out is written down as a snapshot of its own. */
async function writeLastState(disk: Disk, into: DataDirectories): Promise<void> {
  const silent = { info() {}, warn() {}, error() {} };
  const settings = { extendedTypes: true, digest: false, maxElementBytes: MAX_STORED_BYTES, trustEmptySnapshot: true };
  const files = new StoredFiles(disk, silent, { ...into, ...settings });
  const [snapshot] = files.snapshots;
  if (snapshot === undefined) return;
  const data = files.load(snapshot);
  for (const file of files.logs) {
    files.replay(file, false, (transaction) => {
      if (transaction.header.zxid > snapshot.zxid) applyTo(data, transaction);
    });
  }
  lockNodesWithLostAcl(data.tree, silent);
  await takeSnapshot(disk, into.snapshotDirectory, data.tree, data.sessionTimeoutsMs, { lastZxid: false });
}

function copySnapshot(disk: Disk, source: ByteSource, first: FirstState, path: string): void {
  if (first.kind === 'damaged') {
    writeReadableNodes(unpacked(withZerosForErrors(source), first.file.compression), first.endBytes, disk, path);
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

/** All pieces of a log become one again, named after its first transaction. */
function writeLog(disk: Disk, pieces: readonly LogPiece[], directory: string): void {
  const [firstPiece] = pieces;
  if (firstPiece === undefined) return;
  const file = disk.open(`${directory}/${formatLogName(firstPiece.firstZxid)}`, 'create');
  try {
    const header = txnLogHeader();
    file.writeNow(header, 0);
    let at = header.length;
    for (const { path, startBytes, endBytes } of pieces) {
      at = withFile(disk, path, (source) => copyBytes(withZerosForErrors(source), startBytes, endBytes, file, at));
    }
    file.syncNow();
  } finally {
    file.close();
  }
}

/** @returns where the next byte belongs in the new file */
function copyBytes(source: ByteSource, startBytes: number, endBytes: number, into: DiskFile, at: number): number {
  const piece = new Uint8Array(0x4_0000);
  let written = at;
  for (let from = startBytes; from < endBytes; ) {
    const read = source.read(piece.subarray(0, Math.min(piece.length, endBytes - from)), from);
    if (read === 0) break;
    into.writeNow(piece.subarray(0, read), written);
    from += read;
    written += read;
  }
  return written;
}

function byFile(pieces: readonly LogPiece[]): LogPiece[][] {
  const files: LogPiece[][] = [];
  for (const piece of pieces) {
    const last = files.at(-1);
    if (last?.[0]?.path === piece.path) last.push(piece);
    else files.push([piece]);
  }
  return files;
}
