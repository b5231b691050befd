/**
 * Opens a database at startup: runs recovery, checks its result, and only then cleans up and purges old files. A server
 * that refuses its files therefore leaves them as they are.
 *
 * @apache server.ZKDatabase#loadDataBase
 */

import type { World } from '#00-introduction/world.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { DataFiles, type PendingCleanUp } from '#32-storage/database/data-files.js';
import {
  type DatabaseSettings,
  type ResolvedSettings,
  resolveSettings,
} from '#32-storage/database/database-settings.js';
import { type RecoveredData, recoverData } from '#32-storage/database/recover-data.js';
import { Database } from '#32-storage/database.js';
import type { RecoveryResult } from '#32-storage/recovery.js';
import { assignFirstZxid } from '#32-storage/restore/copied-backup.js';
import { removeUnfinishedSnapshots } from '#32-storage/snapshot-task.js';
import { prepareDirectories } from '#32-storage/startup/data-directories.js';
import { lockNodesWithLostAcl } from '#32-storage/startup/lost-acls.js';
import { makeDurable } from '#32-storage/startup/make-durable.js';
import { isLogTailMissing, rejectSignsOfLoss } from '#32-storage/startup/signs-of-loss.js';
import { startAutopurge } from '#32-storage/startup/start-autopurge.js';
import type { StartupFindings } from '#32-storage/startup/startup-findings.js';
import { StartupProgress } from '#32-storage/startup/startup-progress.js';

/**
 * Recovers the database from disk, or creates an empty one.
 * @param accept called before the files are changed. It throws to refuse them
 * @throws {DiskError | RecoveryError | TxnLogError} (as a rejection)
 */
export async function openDatabase(
  world: Pick<World, 'clock' | 'disk' | 'log' | 'random'>,
  settings: DatabaseSettings,
  accept?: (findings: StartupFindings) => void,
): Promise<Database> {
  const { disk, log } = world;
  const startMs = world.clock.monotonicMs();
  const resolved = resolveSettings(settings);
  const { recovered, findings, cleanUp } = loadDatabase(world, resolved);
  accept?.(findings);
  // The purge precedes all writes, because a server that has filled its disk cannot start without it.
  removeUnfinishedSnapshots(disk, resolved.snapshotDirectory, log);
  const autopurge = await startAutopurge(world, resolved, settings);
  try {
    cleanUp();
    // Votes, replies and the next snapshot rely on what has been read.
    await makeDurable(disk, resolved);
    if (mayLackLog(recovered)) lockNodesWithLostAcl(recovered.tree, log);
    const hasNewZxid = assignFirstZxid(recovered.tree);
    const database = new Database(world, resolved, recovered, findings, autopurge);
    database.snapshotter.onRecovered(recovered.snapshot, new DataFiles(disk, log, resolved).logs);
    database.divergence.mismatches = recovered.digestMismatches;
    database.stats.onLoaded(startMs, recovered);
    // Recovery treats logs without a snapshot as data loss, and `trustEmptySnapshot` is meant for one startup only.
    if (recovered.snapshot === null || hasNewZxid) await database.takeSnapshot();
    return database;
  } catch (error) {
    autopurge.stop();
    throw error;
  }
}

interface LoadedDatabase {
  readonly recovered: RecoveredData;
  readonly findings: StartupFindings;
  /** Removes the empty logs and the torn write that recovery has skipped. */
  readonly cleanUp: () => void;
}

/** @throws {DiskError | RecoveryError | TxnLogError} */
export function loadDatabase(
  { clock, disk, log }: Pick<World, 'clock' | 'disk' | 'log'>,
  settings: ResolvedSettings,
): LoadedDatabase {
  prepareDirectories(disk, settings, log);
  const progress = new StartupProgress(clock, log);
  const pending: PendingCleanUp = { emptyLogs: new Set(), steps: [] };
  let hasDiscardedTxns = false;
  const onTxnsDiscarded = (): void => {
    hasDiscardedTxns = true;
  };
  const recovered = recoverData(disk, log, { ...settings, progress, pending, onTxnsDiscarded });
  progress.finish(`${recovered.tree.nodeCount} nodes and ${recovered.replayed} transactions after the snapshot`);
  rejectSignsOfLoss(disk, settings, recovered, pending.emptyLogs);
  const findings = {
    isNew: recovered.isNew,
    isComplete: recovered.isComplete,
    isLogTailMissing: isLogTailMissing(recovered, new DataFiles(disk, log, settings).snapshots),
    hasDiscardedTxns,
  };
  const cleanUp = (): void => {
    for (const step of pending.steps) step();
  };
  return { recovered, findings, cleanUp };
}

/** A snapshot without a digest does not say how much log it needs, so it is suspect when no log follows it. */
function mayLackLog({ isComplete, replayed, tree }: RecoveryResult): boolean {
  const hasDigest = tree.digest !== null && tree.digest.fuzzyUntilZxid !== NO_ZXID;
  return !isComplete || (replayed === 0 && !hasDigest);
}
