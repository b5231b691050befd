/** Reads an uploaded snapshot as a complete state, which no log follows. */
import type { Disk, World } from '#00-introduction/world.js';
import { DIGEST_VERSION } from '#01-data-model/digest/tree-digest.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { SnapshotFileName } from '#20-data-files/file-names.js';
import { DataFiles, type LoadedSnapshot } from '#32-storage/database/data-files.js';
import type { Database } from '#32-storage/database.js';
import { UploadError } from '#32-storage/restore/save-upload.js';
import { approximateSnapshotBytes, UNFINISHED_PREFIX, writeSnapshot } from '#32-storage/snapshot-task.js';
import { disabledTtlError } from '#32-storage/startup/disabled-ttl.js';
import { lockNodesWithLostAcl } from '#32-storage/startup/lost-acls.js';
import type { TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import { ignoreDiskError } from '#runtime/disk-errors.js';

/**
 * Reads the data that will replace that of `database`. The tree gets the highest zxid in the file or in the database's
 * log, because a server rejects clients that have seen a higher zxid than its own.
 * @param file a file of any name in the snapshot directory. Its `authorize` runs after the read, and throws to refuse
 * @throws {RecoveryError} (as a rejection) if the snapshot is corrupt
 * @throws {UploadError | DiskError} (as a rejection) if this server could not store or serve it
 */
export async function readBackup(
  { disk, log }: Pick<World, 'disk' | 'log'>,
  database: Pick<Database, 'settings' | 'lastAppendedZxid'>,
  file: SnapshotFileName & { readonly authorize?: (tree: TreeAndSessions['tree']) => void },
): Promise<TreeAndSessions> {
  const data = await new DataFiles(disk, log, database.settings).loadAsync(file);
  const { digest, tree } = data;
  if (disabledTtlError(data))
    throw new UploadError('The snapshot contains TTL nodes, so set extendedTypesEnabled=true on every server first');
  if (digest?.version === DIGEST_VERSION && digest.zxid !== NO_ZXID && tree.digest?.value !== digest.digest) {
    log.warn(
      `${file.name} is a fuzzy snapshot, taken during writes: without its transaction log, the restored state may be inconsistent`,
    );
  }
  lockNodesWithLostAcl(tree, log);
  await checkFitsOnDisk(disk, database.settings, data);
  file.authorize?.(tree);
  // No log follows, so this state is the one that later transactions build on.
  if (tree.digest !== null) tree.digest.fuzzyUntilZxid = NO_ZXID;
  tree.lastProcessedZxid = highestZxid(data);
  if (tree.lastProcessedZxid < database.lastAppendedZxid) tree.lastProcessedZxid = database.lastAppendedZxid;
  return data;
}

/** A failed installation stops the server, and the free space does not show a quota, so this writes a trial copy. */
async function checkFitsOnDisk(disk: Disk, settings: Database['settings'], data: TreeAndSessions): Promise<void> {
  const { snapshotDirectory, snapshotCompression: compression = 'none' } = settings;
  const freeBytes = (await disk.freeBytes?.(snapshotDirectory)) ?? Number.POSITIVE_INFINITY;
  if (compression === 'none' && approximateSnapshotBytes(data.tree) > freeBytes)
    throw new UploadError('dataDir has no room for the uncompressed snapshot, so free some disk space first');
  const path = `${snapshotDirectory}/${UNFINISHED_PREFIX}snapshot.trial`;
  const trial = writeSnapshot(disk, path, data.tree, data.sessionTimeoutsMs, { lastZxid: true, compression });
  await trial.finally(() => disk.removeAsync(path).catch(ignoreDiskError));
}

function highestZxid({ tree, digest, recordedZxid }: LoadedSnapshot): Zxid {
  let highest = recordedZxid ?? digest?.zxid ?? NO_ZXID;
  const nodes = tree.walk();
  for (let node = nodes.next(); node !== undefined; node = nodes.next()) {
    for (const zxid of [node.czxid, node.mzxid, node.pzxid]) if (zxid > highest) highest = zxid;
  }
  nodes.end();
  return highest;
}
