/** Why a server does not start on its data, and what to do about it. */
import type { DataDirectories } from '#32-storage/truncate-log.js';

/** The data can't be used as they are. The message says what to do. */
export class RecoveryError extends Error {
  override readonly name = 'RecoveryError';
}

const RECOVERY_ADVICE =
  'Put the missing files back, or restore a backup. A server of an ensemble gets its data from the leader when its version-2 ' +
  'folders are moved away. To do without what is missing, let `zoowalk files mend` make a new folder.';

export const noSnapshotError = ({ snapshotDirectory, logDirectory }: DataDirectories): RecoveryError =>
  new RecoveryError(
    `${logDirectory}: there is a transaction log, but no snapshot in ${snapshotDirectory}. What was before the log is missing. ` +
      'Put the snapshot back, or set snapshot.trust.empty=true if there never was one.',
  );

export const noValidSnapshotError = ({ snapshotDirectory }: DataDirectories, count: number): RecoveryError =>
  new RecoveryError(
    `${snapshotDirectory}: none of ${count} snapshots can be used; the log lines before this one say why. ${RECOVERY_ADVICE}`,
  );

/** @param path of the log that begins with, or has, the transaction after the gap */
export const logGapError = (path: string, last: bigint, next: bigint): RecoveryError =>
  new RecoveryError(
    `${path}: the transactions between 0x${last.toString(16)} and 0x${next.toString(16)} are in no log. ${RECOVERY_ADVICE}`,
  );

/**
 * @param snapshotName the name of a snapshot that can't be used, and tells that there was more
 * @param lastZxid the last transaction that is there
 */
export const missingLogTailError = (
  { snapshotDirectory, logDirectory }: DataDirectories,
  snapshotName: string,
  lastZxid: bigint,
): RecoveryError =>
  new RecoveryError(
    `${snapshotDirectory}: ${snapshotName} can't be used, and the logs in ${logDirectory} lead only to 0x${lastZxid.toString(16)}. ` +
      RECOVERY_ADVICE,
  );

/** For a server that has no leader to get it from. */
export const incompleteFuzzySnapshotError = ({ snapshotDirectory, logDirectory }: DataDirectories): RecoveryError =>
  new RecoveryError(
    `${logDirectory}: the logs end before the newest snapshot in ${snapshotDirectory} was finished: their end is missing. ` +
      RECOVERY_ADVICE,
  );
