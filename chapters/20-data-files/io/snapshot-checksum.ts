/**
 * Whether a snapshot is whole, without building its tree: the last seal has the checksum of all bytes before it, those of
 * the seals before it included.
 */
import { Buffer } from 'node:buffer';
import type { DiskFile } from '#00-introduction/world.js';
import type { SnapshotCompression } from '#20-data-files/file-names.js';
import { Adler32 } from '#20-data-files/io/adler32.js';
import { unpacked } from '#20-data-files/io/snapshot-compression.js';
import { isPlausibleSnapshot, SEAL_BYTES, SNAPSHOT_TAIL } from '#20-data-files/snapshot-format.js';

const SLICE_BYTES = 0x4_0000;

/** @param sliceDone is called between pieces, so that a server can go on serving */
export async function isWholeSnapshot(
  file: Pick<DiskFile, 'path' | 'sizeBytes' | 'read'>,
  compression: SnapshotCompression,
  sliceDone: () => Promise<void>,
): Promise<boolean> {
  if (!isPlausibleSnapshot(file, compression)) return false;
  const source = unpacked(file, compression);
  const adler = new Adler32();
  const memory = Buffer.alloc(SEAL_BYTES + SLICE_BYTES);
  /** At the beginning of the memory: it may be the last seal, and is in no checksum yet. */
  let keptBytes = 0;
  for (let at = 0; ; ) {
    const readBytes = source.read(memory.subarray(keptBytes), at);
    if (readBytes === 0) break;
    at += readBytes;
    const filledBytes = keptBytes + readBytes;
    const summedBytes = Math.max(0, filledBytes - SEAL_BYTES);
    adler.update(memory, 0, summedBytes);
    memory.copy(memory, 0, summedBytes, filledBytes);
    keptBytes = filledBytes - summedBytes;
    await sliceDone();
  }
  const seal = memory.subarray(0, keptBytes);
  return (
    keptBytes === SEAL_BYTES &&
    seal.readBigInt64BE(0) === BigInt(adler.value) &&
    seal.subarray(-SNAPSHOT_TAIL.length).equals(SNAPSHOT_TAIL)
  );
}
