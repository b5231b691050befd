/** The errors that stop recovery, each with advice for the operator. */
import { REPAIR_ADVICE } from '#20-data-files/io/repair-advice.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';

/** The data on disk cannot be used as it is. The message explains what to do. */
export class RecoveryError extends Error {
  override readonly name = 'RecoveryError';
}

const RECOVERY_ADVICE = `Put the missing files back if you have them. ${REPAIR_ADVICE}`;

export const noSnapshotError = ({ snapshotDirectory, logDirectory }: DataDirectories): RecoveryError =>
  new RecoveryError(
    `${logDirectory}: found a transaction log but no snapshot in ${snapshotDirectory}, so the data from before the log is missing. ` +
      `Set snapshot.trust.empty=true only if this server never had a snapshot. ${RECOVERY_ADVICE}`,
  );

export const noValidSnapshotError = ({ snapshotDirectory }: DataDirectories, count: number): RecoveryError =>
  new RecoveryError(
    `${snapshotDirectory}: no usable snapshot (${count} tried); see the preceding warnings for the reasons. ${RECOVERY_ADVICE}`,
  );

/** @param path the log that contains the first transaction after the gap */
export const logGapError = (path: string, last: bigint, next: bigint): RecoveryError =>
  new RecoveryError(
    `${path}: the transactions between 0x${last.toString(16)} and 0x${next.toString(16)} are missing from the transaction log. ${RECOVERY_ADVICE}`,
  );

/**
 * @param snapshotName an unusable snapshot whose zxid proves that later transactions existed
 * @param lastZxid the last zxid that was recovered
 */
export const missingLogTailError = (
  { snapshotDirectory, logDirectory }: DataDirectories,
  snapshotName: string,
  lastZxid: bigint,
): RecoveryError =>
  new RecoveryError(
    `${snapshotDirectory}: ${snapshotName} is unusable, and the logs in ${logDirectory} end at zxid 0x${lastZxid.toString(16)}, so committed transactions are missing. ` +
      RECOVERY_ADVICE,
  );

/** @param reasons what shows that transactions are missing */
export const lossError = ({ logDirectory }: DataDirectories, reasons: readonly string[]): RecoveryError =>
  new RecoveryError(`${logDirectory}: ${reasons.join('; ')}. ${RECOVERY_ADVICE}`);

export const noLogDirectoryError = ({ snapshotDirectory, logDirectory }: DataDirectories): RecoveryError =>
  new RecoveryError(
    `${logDirectory} does not exist, but ${snapshotDirectory} has snapshots, so the transactions after them are missing. ` +
      'Mount the disk of dataLogDir, or correct that setting. If the logs are lost, move the snapshot directory aside, ' +
      'and let a member sync from its leader or restore a backup. If the snapshot is a backup without logs, create the log directory.',
  );

export const incompleteFuzzySnapshotError = ({ snapshotDirectory, logDirectory }: DataDirectories): RecoveryError =>
  new RecoveryError(
    `${logDirectory}: the end of the transaction log is missing: the newest snapshot in ${snapshotDirectory} is fuzzy and needs later transactions to be consistent. ` +
      RECOVERY_ADVICE,
  );
