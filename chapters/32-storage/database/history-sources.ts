/**
 * Where a leader reads the log for a DIFF, and how much it may read before a snapshot is cheaper.
 *
 * @apache server.ZKDatabase#calculateTxnLogSizeLimit
 */

import type { World } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { maxStoredBytes } from '#32-storage/database/data-files.js';
import type { ResolvedSettings } from '#32-storage/database/database-settings.js';
import { approximateSnapshotBytes } from '#32-storage/snapshot-task.js';
import { epochBoundariesOf } from '#32-storage/txn-log/epoch-boundaries.js';
import type { LogIndex } from '#32-storage/txn-log/log-index.js';
import type { HistorySources } from '#32-storage/txn-log/txn-history.js';
import { threshold } from '#runtime/threshold.js';

/** Bounds on the limit that `snapshotSizeFactor` sets. */
const MIN_HISTORY_BYTES = 0x10_0000;
const MAX_HISTORY_BYTES = 0x400_0000;
const DEFAULT_SNAPSHOT_SIZE_FACTOR = 0.33;

export function historySources(
  { disk, log }: Pick<World, 'disk' | 'log'>,
  settings: ResolvedSettings,
  tree: DataTree,
  index: LogIndex,
): HistorySources {
  return {
    disk,
    log,
    index,
    logDirectory: settings.logDirectory,
    lastZxid: tree.lastProcessedZxid,
    epochBoundaries: epochBoundariesOf(tree),
    maxEntryBytes: maxStoredBytes(settings),
    maxBytes: maxHistoryBytes(tree, settings.snapshotSizeFactor ?? DEFAULT_SNAPSHOT_SIZE_FACTOR),
  };
}

/** Negative if the log must not be read. */
function maxHistoryBytes(tree: DataTree, factor: number): number {
  if (factor < 0) return -1;
  const targetBytes = factor === 0 ? threshold(MAX_HISTORY_BYTES) : approximateSnapshotBytes(tree) * factor;
  return Math.min(Math.max(threshold(MIN_HISTORY_BYTES), targetBytes), threshold(MAX_HISTORY_BYTES));
}
