/**
 * Chooses epoch files that startup accepts for the recovered data: epoch of the last zxid ≤ current ≤ accepted. An epoch
 * is only ever raised, because a lower `acceptedEpoch` would break a promise to a leader.
 */
import { type Disk, DiskError } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { ACCEPTED_EPOCH, CURRENT_EPOCH, EpochFileError, readEpochFile } from '#20-data-files/epoch-file.js';
import { epochOf } from '#29-zab/epochs.js';

export interface EpochCorrection {
  readonly path: string;
  /** Null if the file is unreadable. */
  readonly from: bigint | null;
  readonly to: bigint;
}

export interface EpochPlan {
  /** The epoch files to write, keyed by file name. */
  readonly epochs: ReadonlyMap<string, bigint>;
  readonly correctedEpochs: readonly EpochCorrection[];
}

/** @throws {DiskError} */
export function planEpochFiles(disk: Disk, directory: string, lastZxid: Zxid): EpochPlan {
  const epochs = new Map<string, bigint>();
  const correctedEpochs: EpochCorrection[] = [];
  let minimum = epochOf(lastZxid);
  for (const name of [CURRENT_EPOCH, ACCEPTED_EPOCH]) {
    const path = `${directory}/${name}`;
    // Startup derives a missing file from the last zxid.
    const from = disk.exists(path) ? readIfValid(disk, path) : epochOf(lastZxid);
    const to = from !== null && from > minimum ? from : minimum;
    if (from !== to) correctedEpochs.push({ path, from, to });
    if (from !== to || disk.exists(path)) epochs.set(name, to);
    minimum = to;
  }
  return { epochs, correctedEpochs };
}

function readIfValid(disk: Disk, path: string): bigint | null {
  try {
    return readEpochFile(disk, path);
  } catch (error) {
    if (error instanceof EpochFileError || (error instanceof DiskError && error.code === 'EIO')) return null;
    throw error;
  }
}
