/**
 * Shows data files as they were at one moment, although a server keeps appending, rolling and purging. A reader that
 * found the end of a log and then saw a new entry behind it would otherwise take that for corruption.
 */
import { DiskError, type DiskFile } from '#00-introduction/world.js';
import { sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { DEFAULT_WINDOW_BYTES } from '#20-data-files/io/byte-source.js';
import { isZero } from '#20-data-files/torn-tail.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { readRawEntries } from '#commands/files/repair/raw-log-entries.js';
import { DryRunFile } from '#runtime/dry-run-disk.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';

/** How many of the newest snapshots, and of the newest logs, are held open. An open file survives a purge. */
const MAX_HELD_FILES = 100;

export class FrozenDisk extends RealDisk implements Disposable {
  private readonly listings = new Map<string, string[]>();
  private readonly views = new Map<string, DiskFile>();
  private readonly held: DiskFile[] = [];

  constructor({ snapshotDirectory, logDirectory }: DataDirectories) {
    super();
    // The snapshots come first, because a fuzzy snapshot needs the log up to the moment at which it was finished.
    for (const directory of new Set([snapshotDirectory, logDirectory])) {
      const names = super.list(directory);
      this.listings.set(directory, names);
      for (const { name } of sortSnapshotNames(names).slice(0, MAX_HELD_FILES))
        this.hold(`${directory}/${name}`, freezeSize);
      for (const [age, { name }] of sortLogNames(names).reverse().slice(0, MAX_HELD_FILES).entries())
        this.hold(`${directory}/${name}`, age === 0 ? freezeLog : freezeSize);
    }
  }

  override list(directory: string): string[] {
    return this.listings.get(directory) ?? super.list(directory);
  }

  override open(...args: Parameters<RealDisk['open']>): DiskFile {
    return this.views.get(args[0]) ?? super.open(...args);
  }

  [Symbol.dispose](): void {
    for (const file of this.held) file.close();
  }

  private hold(path: string, freeze: (file: DiskFile) => DiskFile): void {
    try {
      const file = super.open(path, 'read');
      this.held.push(file);
      this.views.set(path, freeze(file));
    } catch (error) {
      // Whatever needs this file will meet the same error.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}

/** A server writes a log from front to back, so everything up to the last nonzero byte is final. */
export function freezeLog(file: DiskFile): DiskFile {
  const sizeBytes = file.sizeBytes();
  let endBytes = lastNonzeroEnd(file, sizeBytes);
  // That byte may belong to an entry that was being written, and is complete by now.
  for (const entry of readRawEntries(file)) {
    if (entry.startBytes >= endBytes) break;
    endBytes = Math.max(endBytes, entry.endBytes);
  }
  return view(file, Math.max(sizeBytes, endBytes), endBytes);
}

const freezeSize = (file: DiskFile): DiskFile => view(file, file.sizeBytes());

function lastNonzeroEnd(file: DiskFile, sizeBytes: number): number {
  const chunk = Buffer.alloc(DEFAULT_WINDOW_BYTES);
  for (let end = sizeBytes; end > 0; end -= chunk.length) {
    const start = Math.max(0, end - chunk.length);
    file.read(chunk.subarray(0, end - start), start);
    if (!isZero(chunk, 0, chunk.length)) return start + chunk.findLastIndex((byte) => byte !== 0) + 1;
  }
  return 0;
}

/** The first `sizeBytes` of a file, with zeros from `zerosFromBytes` on. Closing the view leaves the file open. */
function view(file: DiskFile, sizeBytes: number, zerosFromBytes = sizeBytes): DiskFile {
  const read = (into: Uint8Array, at: number): number => {
    const count = file.read(into.subarray(0, Math.max(0, sizeBytes - at)), at);
    into.fill(0, Math.max(0, zerosFromBytes - at), count);
    return count;
  };
  return new DryRunFile(file.path, { sizeBytes: () => sizeBytes, read, close() {} });
}
