/**
 * Starting from a snapshot that an operator has copied into an empty data directory, often under the name `snapshot.0`.
 * As in Apache's server, the name determines the last zxid, so the znodes may carry higher zxids than their tree.
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import { CONFIG_PATH } from '#01-data-model/znode/reserved-paths.js';
import { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { SnapshotFileName } from '#20-data-files/file-names.js';

/** The zxid that `assignFirstZxid` gives to any backup. */
export const COPIED_BACKUP_ZXID: Zxid = zxid(1n);

/**
 * Whether the newest snapshot came without its log, so that its end says nothing about the logs in this directory.
 * @param snapshots newest first
 */
export function isCopiedBackup([newest, next]: readonly SnapshotFileName[]): boolean {
  // The snapshot of the first start replaces the copy, unless another compression gives it a different name.
  return newest !== undefined && (newest.zxid <= COPIED_BACKUP_ZXID || newest.zxid === next?.zxid);
}

/**
 * Counts data at zxid 0 as the first transaction. Election and synchronization compare only zxids, and would otherwise
 * take this server and an empty one for equal. The backup's own zxid would be too high: it could outvote the writes of
 * an ensemble that was restored from the same file earlier.
 * @returns whether the tree's zxid has changed, which the caller must persist
 */
export function assignFirstZxid(tree: DataTree): boolean {
  if (tree.lastProcessedZxid !== NO_ZXID || !hasBeenWritten(tree)) return false;
  tree.lastProcessedZxid = COPIED_BACKUP_ZXID;
  if (tree.digest !== null) tree.digest.fuzzyUntilZxid = NO_ZXID;
  return true;
}

function hasBeenWritten(tree: DataTree): boolean {
  for (const [path, { mzxid, pzxid, aversion }] of tree.entries()) {
    // Each server writes the configuration for itself, without a transaction.
    if (path !== CONFIG_PATH && (mzxid > NO_ZXID || pzxid > NO_ZXID || aversion > 0)) return true;
  }
  return false;
}
