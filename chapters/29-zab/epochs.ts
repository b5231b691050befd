/**
 * The two epochs of a server, which outlive it. Each leader has an epoch of its own, and its transactions carry that
 * number in the upper half of their zxids.
 *
 * - `accepted`: the latest epoch that this server has promised to take part in. It refuses all earlier ones from then on.
 * - `current`: the latest epoch whose leader's history this server has made its own. It is part of its vote: who was with
 *   a later leader knows everything that was ever acknowledged before.
 *
 * Invariant, also after a crash at any point: epoch of the last zxid ≤ current ≤ accepted. What breaks it is a folder put
 * together from several: such a server must not vote, since its word would count for what it does not have.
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
   * Reads both from the disk. A file that is missing, as in a folder that never belonged to an ensemble, is made from the
   * last zxid.
   * @param directory the version-2 folder of `dataDir`
   * @throws {EpochFileError | DiskError}
   */
  static load({ disk, log }: { disk: Disk; log: Log }, directory: string, lastZxid: Zxid): Epochs {
    const readOrCreate = (name: string): bigint => {
      const epoch = readEpochFile(disk, `${directory}/${name}`);
      if (epoch !== null) return epoch;
      log.info(`${directory}/${name} is not there yet; it becomes ${epochOf(lastZxid)}, by the last transaction`);
      writeEpochFile(disk, `${directory}/${name}`, epochOf(lastZxid));
      return epochOf(lastZxid);
    };
    const currentPath = `${directory}/${CURRENT_EPOCH}`;
    let current = readOrCreate(CURRENT_EPOCH);
    if (current < epochOf(lastZxid)) {
      // A crash after the history of a new leader was written, and before the file had its name.
      const pendingEpoch = readEpochFile(disk, `${currentPath}${TMP_EXTENSION}`);
      if (pendingEpoch === null || pendingEpoch < epochOf(lastZxid)) {
        throw new EpochFileError(
          `${currentPath} is ${current}, but the last transaction, 0x${hex(lastZxid)}, is of epoch ${epochOf(lastZxid)}: ` +
            'log and epochs are of different servers or days. Let this server begin with an empty data folder.',
        );
      }
      // Not the later one, should it be: this server does not have what its leader had.
      current = epochOf(lastZxid);
      writeEpochFile(disk, currentPath, current);
    }
    const accepted = readOrCreate(ACCEPTED_EPOCH);
    if (accepted < current) {
      throw new EpochFileError(
        `${directory}/${ACCEPTED_EPOCH} is ${accepted}, but must not be less than ${CURRENT_EPOCH}, which is ${current}. ` +
          'Let this server begin with an empty data folder.',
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
   * To be called before anything of a new epoch goes to the log: a crash may come before `setCurrent`, and the next start
   * then finds out here that the two belong together.
   * @throws {DiskError}
   */
  prepareCurrent(epoch: bigint): void {
    writeEpochFile(this.disk, `${this.directory}/${CURRENT_EPOCH}${TMP_EXTENSION}`, epoch);
  }

  /** To be called when the leader's history is durable, and before the leader is told so. @throws {DiskError} */
  setCurrent(epoch: bigint): void {
    invariant('current-epoch-was-accepted', epoch <= this.acceptedEpoch && epoch >= this.currentEpoch);
    writeEpochFile(this.disk, `${this.directory}/${CURRENT_EPOCH}`, epoch);
    this.currentEpoch = epoch;
  }

  /**
   * A role is over. Who has a transaction of a leader has all that came before it, and so everything that was acknowledged
   * before that leader, even if it never came to `setCurrent`.
   * @throws {DiskError}
   */
  advanceToZxid(lastZxid: Zxid): void {
    if (epochOf(lastZxid) > this.currentEpoch) this.setCurrent(epochOf(lastZxid));
  }

  /** To be called before the promise is given. @throws {DiskError} */
  setAccepted(epoch: bigint): void {
    invariant('accepted-epoch-never-goes-back', epoch >= this.acceptedEpoch);
    writeEpochFile(this.disk, `${this.directory}/${ACCEPTED_EPOCH}`, epoch);
    this.acceptedEpoch = epoch;
  }
}
