/**
 * Checks the epoch files at startup. Only a data directory that was assembled from several sources can violate the
 * invariant of `Epochs`. Such a server must not vote, because its vote would claim a history that it does not have.
 *
 * @apache server.quorum.QuorumPeer#loadDataBase
 */
import type { Disk, Log } from '#00-introduction/world.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import {
  ACCEPTED_EPOCH,
  CURRENT_EPOCH,
  EpochFileError,
  readEpochFile,
  TMP_EXTENSION,
  writeEpochFile,
} from '#20-data-files/epoch-file.js';
import { REPAIR_ADVICE } from '#20-data-files/io/repair-advice.js';
import { Epochs, epochOf } from '#29-zab/epochs.js';

/**
 * Reads both epochs from disk. A missing file, as in a directory that never belonged to an ensemble, is created from
 * the last zxid.
 * @param directory the version-2 directory of `dataDir`
 * @throws {EpochFileError | DiskError}
 */
export function loadEpochs({ disk, log }: { disk: Disk; log: Log }, directory: string, lastZxid: Zxid): Epochs {
  const readOrCreate = (name: string): bigint => {
    const epoch = readEpochFile(disk, `${directory}/${name}`);
    if (epoch !== null) return epoch;
    log.info(
      `${directory}/${name} does not exist; creating it with epoch ${epochOf(lastZxid)}, taken from the last zxid`,
    );
    writeEpochFile(disk, `${directory}/${name}`, epochOf(lastZxid));
    return epochOf(lastZxid);
  };
  const currentPath = `${directory}/${CURRENT_EPOCH}`;
  let current = readOrCreate(CURRENT_EPOCH);
  if (current < epochOf(lastZxid)) {
    // The server may have crashed after logging a new leader's history and before renaming the epoch file.
    const pendingEpoch = readEpochFile(disk, `${currentPath}${TMP_EXTENSION}`);
    if (pendingEpoch === null || pendingEpoch < epochOf(lastZxid)) {
      throw new EpochFileError(
        `${currentPath} is ${current}, but the last zxid, 0x${hex(lastZxid)}, is from epoch ${epochOf(lastZxid)}: ` +
          `the log and the epoch files come from different servers or backups. ${REPAIR_ADVICE}`,
      );
    }
    // Not `pendingEpoch`, which may be higher: this server does not have that leader's history.
    current = epochOf(lastZxid);
    writeEpochFile(disk, currentPath, current);
  }
  const accepted = readOrCreate(ACCEPTED_EPOCH);
  if (accepted < current) {
    throw new EpochFileError(
      `${directory}/${ACCEPTED_EPOCH} is ${accepted}, but must not be less than ${CURRENT_EPOCH}, which is ${current}. ` +
        REPAIR_ADVICE,
    );
  }
  return new Epochs(disk, directory, { current, accepted });
}
