/** Runs recovery for a database: at startup, and again to return to an earlier zxid. */

import { type Disk, DiskError, type Log } from '#00-introduction/world.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { SnapshotFileName } from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { DataFiles, type RecoverySettings } from '#32-storage/database/data-files.js';
import { type RecoveryResult, recover } from '#32-storage/recovery.js';
import { logGapError, RecoveryError } from '#32-storage/startup/recovery-error.js';
import { epochBoundariesOf } from '#32-storage/txn-log/epoch-boundaries.js';
import { lowerInt } from '#runtime/long-halves.js';

export interface RecoveredData extends RecoveryResult {
  /** The snapshot that recovery started from. */
  readonly snapshot: SnapshotFileName | null;
}

export function recoverData(disk: Disk, log: Log, settings: RecoverySettings): RecoveredData {
  let snapshot: SnapshotFileName | null = null;
  const onSnapshotLoaded = (file: SnapshotFileName): void => {
    snapshot = file;
  };
  const recovered = { ...recover(disk, log, { ...settings, onSnapshotLoaded }), snapshot };
  checkNoEpochIsCutShort(new DataFiles(disk, log, settings).snapshots, recovered, settings);
  return recovered;
}

/**
 * The logs do not show whether the end of an epoch is missing, but the name of an unusable snapshot may. Apache's server
 * leaves such a gap behind a SNAP, and behind a snapshot that was ahead of its log at a power loss.
 * @throws {RecoveryError}
 */
function checkNoEpochIsCutShort(
  snapshots: readonly SnapshotFileName[],
  { tree }: RecoveryResult,
  { logDirectory }: RecoverySettings,
): void {
  for (const [next, last] of epochBoundariesOf(tree)) {
    // A counter of 0 marks the start of an epoch, and is not a transaction.
    const isInGap = ({ zxid }: SnapshotFileName): boolean => zxid > last && zxid < next && lowerInt(zxid) !== 0;
    if (snapshots.some(isInGap)) throw logGapError(logDirectory, last, next);
  }
}

/** Recovers without the transactions after `last`. Returns null if the files on disk do not allow that. */
export function recoverUpTo(disk: Disk, log: Log, settings: RecoverySettings, last: Zxid): RecoveredData | null {
  try {
    return recoverData(disk, log, { ...settings, upTo: last, trustEmptySnapshot: false });
  } catch (error) {
    if (!(error instanceof RecoveryError || error instanceof TxnLogError || error instanceof DiskError)) throw error;
    log.warn(
      `cannot truncate to zxid 0x${hex(last)}: the state at that zxid cannot be recovered from the files on disk`,
      error,
    );
    return null;
  }
}
