/** Runs recovery for a database: at startup, and again to return to an earlier zxid. */

import type { Disk, Log } from '#00-introduction/world.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { SnapshotFileName } from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/txn-log-error.js';
import type { RecoverySettings } from '#32-storage/data-files.js';
import { type RecoveryResult, recover } from '#32-storage/recovery.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';

export interface RecoveredData extends RecoveryResult {
  /** The snapshot that recovery started from. */
  readonly snapshot: SnapshotFileName | null;
}

export function recoverData(disk: Disk, log: Log, settings: RecoverySettings): RecoveredData {
  let snapshot: SnapshotFileName | null = null;
  const onSnapshotLoaded = (file: SnapshotFileName): void => {
    snapshot = file;
  };
  return { ...recover(disk, log, { ...settings, onSnapshotLoaded }), snapshot };
}

/** Recovers without the transactions after `last`. Returns null if the files on disk do not allow that. */
export function recoverUpTo(disk: Disk, log: Log, settings: RecoverySettings, last: Zxid): RecoveredData | null {
  try {
    return recoverData(disk, log, { ...settings, upTo: last, trustEmptySnapshot: false });
  } catch (error) {
    if (!(error instanceof RecoveryError) && !(error instanceof TxnLogError)) throw error;
    log.warn(
      `cannot truncate to zxid 0x${hex(last)}: the state at that zxid cannot be recovered from the files on disk`,
      error,
    );
    return null;
  }
}
