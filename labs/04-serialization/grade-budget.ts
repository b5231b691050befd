/** The workload for the budget of lab 04. */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Attempt } from '../runner/checks/attempt.js';

/** Admits any growth factor of at least 1.1, because the contract does not prescribe one. */
export const MAX_ALLOCATION_RATIO = 13;

/** Returns the bytes of buffer allocated per byte of a long message. */
export function measureAllocations(attempt: Attempt): number {
  attempt.record('write 32 MB, 1000 bytes at a time, to an archive with the default capacity');
  // Long enough to expose a buffer that grows in fixed steps of up to 1 MiB.
  const message = Buffer.alloc(32_000_000, 'message');
  const archive = new BinaryOutputArchive();
  let allocatedBytes = 0;
  for (let offset = 0; offset < message.length; offset += 1000) {
    const { writtenTo } = archive;
    archive.writeRaw(message.subarray(offset, offset + 1000));
    if (archive.writtenTo !== writtenTo) allocatedBytes += archive.capacityBytes;
    // A quadratic answer would take gigabytes to finish.
    if (allocatedBytes > 2 * MAX_ALLOCATION_RATIO * message.length) return allocatedBytes / message.length;
  }
  attempt.assert(archive.bytes().equals(message), 'the bytes that were written', 'different bytes');
  return allocatedBytes / message.length;
}
