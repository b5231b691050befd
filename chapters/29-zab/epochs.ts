/**
 * The two epochs that a server persists. Each leader has its own epoch, which forms the upper half of its zxids.
 *
 * - `accepted`: the highest epoch that this server has promised to join. It rejects leaders of all earlier epochs.
 * - `current`: the epoch of the last leader whose history this server has persisted. It is part of the server's vote,
 *   because that history includes every write that was acknowledged in earlier epochs.
 *
 * Invariant, even after a crash at any point: epoch of the last zxid ≤ current ≤ accepted. Only a data directory that
 * was assembled from several sources can violate it. Such a server must not vote, because its vote would claim a
 * history that it does not have.
 *
 * @apache server.quorum.QuorumPeer#loadDataBase
 */
import { invariant } from '#00-introduction/invariant.js';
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

export const epochOf = (zxid: Zxid): bigint => zxid >> 32n;

export class Epochs {
  private readonly disk: Disk;
  private readonly directory: string;
  private currentEpoch: bigint;
  private acceptedEpoch: bigint;

  /**
   * Reads both epochs from disk. A missing file, as in a directory that never belonged to an ensemble, is created from
   * the last zxid.
   * @param directory the version-2 directory of `dataDir`
   * @throws {EpochFileError | DiskError}
   */
  static load({ disk, log }: { disk: Disk; log: Log }, directory: string, lastZxid: Zxid): Epochs {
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
            'the log and the epoch files come from different servers or backups. Start this server with an empty data directory.',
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
          'Start this server with an empty data directory.',
      );
    }
    return new Epochs(disk, directory, { current, accepted });
  }

  /** Use `load`. */
  constructor(disk: Disk, directory: string, { current, accepted }: { current: bigint; accepted: bigint }) {
    this.disk = disk;
    this.directory = directory;
    this.currentEpoch = current;
    this.acceptedEpoch = accepted;
  }

  get current(): bigint {
    return this.currentEpoch;
  }

  get accepted(): bigint {
    return this.acceptedEpoch;
  }

  /**
   * Announces a new epoch before any of its transactions is logged. If the server crashes before `setCurrent`, this
   * tells the next start that the log and the epoch files belong together.
   * @throws {DiskError}
   */
  prepareCurrent(epoch: bigint): void {
    writeEpochFile(this.disk, `${this.directory}/${CURRENT_EPOCH}${TMP_EXTENSION}`, epoch);
  }

  /** Call this once the leader's history is durable, and before acknowledging NEWLEADER. @throws {DiskError} */
  setCurrent(epoch: bigint): void {
    invariant('current-epoch-was-accepted', epoch <= this.acceptedEpoch && epoch >= this.currentEpoch);
    writeEpochFile(this.disk, `${this.directory}/${CURRENT_EPOCH}`, epoch);
    this.currentEpoch = epoch;
  }

  /**
   * Call this when a role ends. A log that contains one of a leader's transactions contains that leader's whole
   * history, and so every write acknowledged in earlier epochs, even if the server never reached `setCurrent`.
   * @throws {DiskError}
   */
  advanceToZxid(lastZxid: Zxid): void {
    if (epochOf(lastZxid) > this.currentEpoch) this.setCurrent(epochOf(lastZxid));
  }

  /** Call this before sending the promise (ACKEPOCH). @throws {DiskError} */
  setAccepted(epoch: bigint): void {
    invariant('accepted-epoch-never-decreases', epoch >= this.acceptedEpoch);
    writeEpochFile(this.disk, `${this.directory}/${ACCEPTED_EPOCH}`, epoch);
    this.acceptedEpoch = epoch;
  }
}
