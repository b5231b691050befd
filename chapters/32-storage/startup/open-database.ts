/**
 * Opens a database at startup: checks its directories, purges old files and runs recovery.
 *
 * @apache server.ZKDatabase#loadDataBase
 */

import type { World } from '#00-introduction/world.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import type { Autopurge } from '#27-log-purging/purge.js';
import { DataFiles } from '#32-storage/database/data-files.js';
import {
  type DatabaseSettings,
  type ResolvedSettings,
  resolveSettings,
} from '#32-storage/database/database-settings.js';
import { recoverData } from '#32-storage/database/recover-data.js';
import { Database } from '#32-storage/database.js';
import type { RecoveryResult } from '#32-storage/recovery.js';
import { assignFirstZxid, isCopiedBackup } from '#32-storage/restore/copied-backup.js';
import { ensureDirectory, listDataFiles, prepareDirectories } from '#32-storage/startup/data-directories.js';
import { lockNodesWithLostAcl } from '#32-storage/startup/lost-acls.js';
import { makeDurable } from '#32-storage/startup/make-durable.js';
import { findSignsOfLoss } from '#32-storage/startup/signs-of-loss.js';
import { startAutopurge } from '#32-storage/startup/start-autopurge.js';
import { StartupProgress } from '#32-storage/startup/startup-progress.js';

/**
 * Recovers the database from disk, or creates an empty one.
 * @throws {DiskError | RecoveryError | TxnLogError} (as a rejection)
 */
export async function openDatabase(
  world: Pick<World, 'clock' | 'disk' | 'log' | 'random'>,
  settings: DatabaseSettings,
): Promise<Database> {
  const { disk, log } = world;
  const resolved = resolveSettings(settings);
  for (const directory of [resolved.snapshotDirectory, resolved.logDirectory])
    ensureDirectory(disk, directory, settings.autocreateDataDir);
  prepareDirectories(disk, resolved, log);
  // The purge comes first, because a server that has filled its disk cannot start without it.
  const autopurge = await startAutopurge(world, resolved, settings);
  try {
    return await loadDatabase(world, resolved, autopurge);
  } catch (error) {
    autopurge.stop();
    throw error;
  }
}

async function loadDatabase(
  world: Pick<World, 'clock' | 'disk' | 'log' | 'random'>,
  settings: ResolvedSettings,
  autopurge: Autopurge,
): Promise<Database> {
  const { disk, log } = world;
  const startMs = world.clock.monotonicMs();
  const progress = new StartupProgress(world.clock, log);
  const names = listDataFiles(disk, settings);
  let hasDiscardedTxns = false;
  const onTxnsDiscarded = (): void => {
    hasDiscardedTxns = true;
  };
  const recovered = recoverData(disk, log, { ...settings, progress, onTxnsDiscarded });
  progress.finish(`${recovered.tree.nodeCount} nodes and ${recovered.replayed} transactions after the snapshot`);
  const signsOfLoss = findSignsOfLoss(names, listDataFiles(disk, settings), recovered);
  for (const sign of signsOfLoss) log.warn(sign);
  // Votes, replies and the next snapshot rely on what has been read.
  await makeDurable(disk, settings);
  if (mayLackLog(recovered)) lockNodesWithLostAcl(recovered.tree, log);
  const hasNewZxid = assignFirstZxid(recovered.tree);
  const { logs, snapshots } = new DataFiles(disk, log, settings);
  const { isNew, isComplete } = recovered;
  const isLogTailMissing = !isComplete && !isCopiedBackup({ logs, snapshots });
  const findings = { isNew, isComplete, isLogTailMissing, hasSignsOfLoss: hasDiscardedTxns || signsOfLoss.length > 0 };
  const database = new Database(world, settings, recovered, findings, autopurge);
  database.snapshotter.onRecovered(recovered.snapshot, logs);
  database.divergence.mismatches = recovered.digestMismatches;
  database.stats.onLoaded(startMs, recovered);
  // Recovery treats logs without a snapshot as data loss, and `trustEmptySnapshot` is meant for one startup only.
  if (recovered.snapshot === null || hasNewZxid) await database.takeSnapshot();
  return database;
}

/** A snapshot without a digest does not say how much log it needs, so it is suspect when no log follows it. */
function mayLackLog({ isComplete, replayed, tree }: RecoveryResult): boolean {
  const hasDigest = tree.digest !== null && tree.digest.fuzzyUntilZxid !== NO_ZXID;
  return !isComplete || (replayed === 0 && !hasDigest);
}
