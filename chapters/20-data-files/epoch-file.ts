/**
 * Reads and writes the `currentEpoch` and `acceptedEpoch` files, each of which holds a single decimal number.
 *
 * Updates are atomic: the new value is written to a temporary file, fsynced and renamed into place. After a power loss,
 * the file holds either the old value or the new one.
 *
 * @apache common.AtomicFileOutputStream
 */
import { Buffer } from 'node:buffer';
import type { Disk } from '#00-introduction/world.js';
import { REPAIR_ADVICE } from '#20-data-files/io/repair-advice.js';
import { replaceFile } from '#runtime/atomic-file.js';
import { isMissingFile } from '#runtime/missing-file.js';

/** An epoch file does not contain a valid epoch. */
export class EpochFileError extends Error {
  override readonly name = 'EpochFileError';
}

export const CURRENT_EPOCH = 'currentEpoch';
export const ACCEPTED_EPOCH = 'acceptedEpoch';
/** `currentEpoch.tmp` holds the epoch that the server is about to enter. */
export const TMP_EXTENSION = '.tmp';

/**
 * @returns null if the file does not exist
 * @throws {EpochFileError | DiskError}
 */
export function readEpochFile(disk: Disk, path: string): bigint | null {
  let text: string;
  try {
    text = disk.readFile(path).toString('latin1');
  } catch (error) {
    if (isMissingFile(error)) return null;
    throw error;
  }
  const [line = ''] = text.split(/\r\n|\r|\n/);
  if (/^\d{1,19}$/.test(line)) return BigInt(line);
  const excerpt = JSON.stringify(line.slice(0, 40));
  throw new EpochFileError(`${path}: ${excerpt} is not a valid epoch. ${REPAIR_ADVICE}`);
}

/**
 * Returns once the new epoch is durable.
 * @throws {DiskError}
 */
export function writeEpochFile(disk: Disk, path: string, epoch: bigint): void {
  replaceFile(disk, path, Buffer.from(String(epoch), 'latin1'));
}
