/** The workload for the budget of lab 04. */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Attempt } from '../runner/checks/attempt.js';

/** Admits any growth factor of at least 1.1, because the contract does not prescribe one. */
export const MAX_ALLOCATION_RATIO = 12;

/** Returns the bytes of buffer allocated per byte of a long message. */
export function measureAllocations(attempt: Attempt): number {
  attempt.record('write 4 MB, 100 bytes at a time, to an archive with the default capacity');
  const message = Buffer.alloc(4_000_000, 'message');
  const archive = new BinaryOutputArchive();
  let allocatedBytes = 0;
  for (let offset = 0; offset < message.length; offset += 100) {
    const { writtenTo } = archive;
    archive.writeRaw(message.subarray(offset, offset + 100));
    if (archive.writtenTo !== writtenTo) allocatedBytes += archive.capacityBytes;
    // A quadratic answer would take gigabytes to finish.
    if (allocatedBytes > 10 * MAX_ALLOCATION_RATIO * message.length) return allocatedBytes / message.length;
  }
  attempt.assert(archive.bytes().equals(message), 'the bytes that were written', 'different bytes');
  return allocatedBytes / message.length;
}
