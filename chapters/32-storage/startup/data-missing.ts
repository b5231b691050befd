/**
 * Zoowalk only. An ensemble member that starts without data creates this empty file next to its snapshots, and removes
 * it once it has a leader's history. Until then, its files say nothing about what the ensemble has committed.
 */
import type { Disk } from '#00-introduction/world.js';
import { type DatabaseSettings, resolveSettings } from '#32-storage/database/database-settings.js';
import { incompleteFuzzySnapshotError, RecoveryError } from '#32-storage/startup/recovery-error.js';
import type { StartupFindings } from '#32-storage/startup/startup-findings.js';

export const DATA_MISSING_FILE = 'data-missing';

export const isDataMissing = (disk: Disk, snapshotDirectory: string): boolean =>
  disk.exists(`${snapshotDirectory}/${DATA_MISSING_FILE}`);

/** @throws {DiskError} */
export function markDataMissing(disk: Disk, snapshotDirectory: string): void {
  disk.open(`${snapshotDirectory}/${DATA_MISSING_FILE}`, 'create').close();
  disk.syncDirectory(snapshotDirectory);
}

/**
 * For a standalone server, which has no leader to supply what is missing.
 * @throws {RecoveryError}
 */
export function rejectIncompleteData(disk: Disk, settings: DatabaseSettings, findings: StartupFindings): void {
  const directories = resolveSettings(settings);
  if (findings.isLogTailMissing) throw incompleteFuzzySnapshotError(directories);
  if (!isDataMissing(disk, directories.snapshotDirectory)) return;
  throw new RecoveryError(
    `${directories.snapshotDirectory}/${DATA_MISSING_FILE} shows that this ensemble member has not received its data from a leader. ` +
      "Let it join its ensemble, or use another member's files. To accept these as they are, delete that file.",
  );
}
