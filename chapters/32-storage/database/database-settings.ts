/** The settings of a database and its parts. */

import { VERSION_DIR } from '#20-data-files/file-names.js';
import type { AutopurgeSettings } from '#27-log-purging/purge.js';
import type { RecoverySettings } from '#32-storage/database/data-files.js';
import type { SnapshotterSettings } from '#32-storage/snapshotter.js';
import type { TxnLogSettings } from '#32-storage/txn-log.js';

export interface DatabaseSettings
  extends TxnLogSettings,
    SnapshotterSettings,
    AutopurgeSettings,
    Pick<RecoverySettings, 'trustEmptySnapshot' | 'maxElementBytes'> {
  /** The parent of the snapshot directory. */
  readonly dataDir: string;
  /** The parent of the transaction log directory. */
  readonly dataLogDir: string;
  readonly autocreateDataDir: boolean;
  readonly extendedTypesEnabled: boolean;
  readonly digestEnabled: boolean;
  /** The number of committed transactions kept in memory for syncing learners. Default: 500. */
  readonly commitLogCount?: number;
  /**
   * Limits how much of the log is read to sync a learner, as a fraction of the snapshot size. With 0, only the built-in
   * maximum applies; a negative value disables reading the log. Default: 0.33.
   */
  readonly snapshotSizeFactor?: number;
  /** A log fsync that takes longer than this causes a warning. */
  readonly fsyncWarningThresholdMs: number;
}

/** The settings, and what recovery derives from them. */
export type ResolvedSettings = DatabaseSettings & RecoverySettings;

export function resolveSettings(settings: DatabaseSettings): ResolvedSettings {
  return {
    ...settings,
    snapshotDirectory: `${settings.dataDir}/${VERSION_DIR}`,
    logDirectory: `${settings.dataLogDir}/${VERSION_DIR}`,
    extendedTypes: settings.extendedTypesEnabled,
    digest: settings.digestEnabled,
  };
}
