/** Keeps a copy of the end of a log that is about to be truncated. Apache's server keeps none, so this may fail. */
import type { ByteRange, Disk, DiskFile, Log } from '#00-introduction/world.js';
import { bestEffort, tryRemove } from '#runtime/disk-errors.js';
import { parentDirectory } from '#runtime/disk-path.js';

const COPY_BYTES = 0x4_0000;

interface Tail extends ByteRange {
  readonly source: DiskFile;
  readonly header?: Uint8Array;
  readonly trailer?: Uint8Array;
}

/** @returns whether the copy is durable. A partial copy is removed, because the log may need its space */
export function saveTail(disk: Disk, log: Log, path: string, tail: Tail): boolean {
  const isSaved = bestEffort(log, `save the discarded transactions as ${path}`, () => writeCopy(disk, path, tail));
  if (!isSaved) tryRemove(disk, log, path);
  return isSaved;
}

function writeCopy(disk: Disk, path: string, { source, startBytes, endBytes, header, trailer }: Tail): void {
  const copy = disk.open(path, 'create', { like: source.path });
  try {
    let written = 0;
    const append = (bytes: Uint8Array): void => {
      copy.writeNow(bytes, written);
      written += bytes.length;
    };
    if (header) append(header);
    const chunk = new Uint8Array(Math.min(COPY_BYTES, endBytes - startBytes));
    for (let at = startBytes, read = 1; at < endBytes && read > 0; at += read) {
      read = source.read(chunk.subarray(0, endBytes - at), at);
      append(chunk.subarray(0, read));
    }
    if (trailer) append(trailer);
    copy.syncNow();
  } finally {
    copy.close();
  }
  disk.syncDirectory(parentDirectory(path));
}
