/**
 * Verifies a snapshot without building its tree. Checking the last seal is enough, because its checksum covers all
 * preceding bytes, including the earlier seals.
 */
import { Buffer } from 'node:buffer';
import type { DiskFile } from '#00-introduction/world.js';
import { Adler32 } from '#20-data-files/io/adler32.js';
import { decompress } from '#20-data-files/io/snapshot-compression.js';
import { isPlausibleSnapshot, SEAL_BYTES, SNAPSHOT_TAIL } from '#20-data-files/snapshot-format.js';

const SLICE_BYTES = 0x4_0000;

/** @param afterSlice awaited after each slice, so that the server can keep serving */
export async function hasValidSnapshotChecksum(
  file: Pick<DiskFile, 'path' | 'sizeBytes' | 'read'>,
  afterSlice: () => Promise<void>,
): Promise<boolean> {
  if (!isPlausibleSnapshot(file)) return false;
  const source = decompress(file);
  const adler = new Adler32();
  const buffer = Buffer.alloc(SEAL_BYTES + SLICE_BYTES);
  /** Bytes held back at the start of the buffer and not yet checksummed, because they may be the last seal. */
  let retainedBytes = 0;
  for (let at = 0; ;) {
    const readBytes = source.read(buffer.subarray(retainedBytes), at);
    if (readBytes === 0) break;
    at += readBytes;
    const filledBytes = retainedBytes + readBytes;
    const checksummedBytes = Math.max(0, filledBytes - SEAL_BYTES);
    adler.update(buffer, 0, checksummedBytes);
    buffer.copy(buffer, 0, checksummedBytes, filledBytes);
    retainedBytes = filledBytes - checksummedBytes;
    await afterSlice();
  }
  const seal = buffer.subarray(0, retainedBytes);
  return (
    retainedBytes === SEAL_BYTES &&
    seal.readBigInt64BE(0) === BigInt(adler.value) &&
    seal.subarray(-SNAPSHOT_TAIL.length).equals(SNAPSHOT_TAIL)
  );
}
