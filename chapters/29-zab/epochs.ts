/**
 * The two epochs that a server persists. Each leader has its own epoch, which forms the upper half of its zxids.
 *
 * - `accepted`: the highest epoch that this server has promised to join. It rejects leaders of all earlier epochs.
 *   The Zab paper calls it `f.p`.
 * - `current`: the epoch of the last leader whose history this server has persisted. It is part of the server's vote,
 *   because that history includes every write that was acknowledged in earlier epochs. The paper calls it `f.a`.
 *
 * Invariant, whenever the server votes: epoch of the last zxid ≤ current ≤ accepted. During synchronization the log can
 * be ahead of `current`. If that is interrupted, `advanceToZxid` or the next startup raises `current` to match.
 *
 * @apache server.quorum.QuorumPeer#setAcceptedEpoch, server.quorum.QuorumPeer#setCurrentEpoch
 */
import { invariant } from '#00-introduction/invariant.js';
import type { Disk } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { ACCEPTED_EPOCH, CURRENT_EPOCH, TMP_EXTENSION, writeEpochFile } from '#20-data-files/epoch-file.js';

export const epochOf = (zxid: Zxid): bigint => zxid >> 32n;

/** The highest epoch that an ensemble takes over from elsewhere. An epoch has 31 bits, and future elections need some. */
export const MAX_FOREIGN_EPOCH = 0x7000_0000n;

export class Epochs {
  private readonly disk: Disk;
  private readonly directory: string;
  private currentEpoch: bigint;
  private acceptedEpoch: bigint;

  /** `loadEpochs` reads the initial values from the files in `directory`. */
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
