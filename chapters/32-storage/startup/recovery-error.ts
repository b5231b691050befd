/** Why a server does not start on its data, and what to do about it. */
import type { DataDirectories } from '#32-storage/truncate-log.js';

/** The data can't be used as they are. The message says what to do. */
export class RecoveryError extends Error {
  override readonly name = 'RecoveryError';
}

const HOW_TO_GO_ON =
  'Put the missing files back, or restore a backup. A server of an ensemble gets its data from the leader when its version-2 ' +
  'folders are moved away. To do without what is missing, let `zoowalk files mend` make a new folder.';

export const noSnapshot = ({ snapshotDirectory, logDirectory }: DataDirectories): RecoveryError =>
  new RecoveryError(
    `${logDirectory}: there is a transaction log, but no snapshot in ${snapshotDirectory}. What was before the log is missing. ` +
      'Put the snapshot back, or set snapshot.trust.empty=true if there never was one.',
  );

export const noWholeSnapshot = ({ snapshotDirectory }: DataDirectories, count: number): RecoveryError =>
  new RecoveryError(
    `${snapshotDirectory}: none of ${count} snapshots can be used; the log lines before this one say why. ${HOW_TO_GO_ON}`,
  );

/** @param path of the log that begins with, or has, the transaction after the gap */
export const gapInLogs = (path: string, last: bigint, next: bigint): RecoveryError =>
  new RecoveryError(
    `${path}: the transactions between 0x${last.toString(16)} and 0x${next.toString(16)} are in no log. ${HOW_TO_GO_ON}`,
  );

/**
 * @param later the name of a snapshot that can't be used, and tells that there was more
 * @param reached the last transaction that is there
 */
export const endIsMissing = (
  { snapshotDirectory, logDirectory }: DataDirectories,
  later: string,
  reached: bigint,
): RecoveryError =>
  new RecoveryError(
    `${snapshotDirectory}: ${later} can't be used, and the logs in ${logDirectory} lead only to 0x${reached.toString(16)}. ` +
      HOW_TO_GO_ON,
  );

/** For a server that has no leader to get it from. */
export const endIsInPieces = ({ snapshotDirectory, logDirectory }: DataDirectories): RecoveryError =>
  new RecoveryError(
    `${logDirectory}: the logs end before the newest snapshot in ${snapshotDirectory} was finished: their end is missing. ` +
      HOW_TO_GO_ON,
  );
