import type { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';

/** Returns the bytes that `write` serializes. */
export function encodeRecord(write: (archive: BinaryOutputArchive) => void): Buffer {
  const archive = new BinaryOutputArchive();
  write(archive);
  return archive.bytes();
}
