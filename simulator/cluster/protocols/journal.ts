/** A protocol node's write-ahead log: a file with one line of JSON per entry. */
import { Buffer } from 'node:buffer';
import type { Disk, DiskFile } from '#00-introduction/world.js';

const PATH = '/journal';

export class Journal<Entry> {
  /** The durable entries, oldest first. */
  readonly entries: readonly Entry[];
  private readonly file: DiskFile;
  private sizeBytes: number;
  private lastSync: Promise<unknown> = Promise.resolve();

  constructor(disk: Disk) {
    if (!disk.exists(PATH)) {
      disk.open(PATH, 'create').close();
      disk.syncDirectory('/');
    }
    const { entries, sizeBytes } = parseCompleteLines<Entry>(disk.readFile(PATH).toString('latin1'));
    this.entries = entries;
    this.sizeBytes = sizeBytes;
    this.file = disk.open(PATH, 'write');
    this.file.truncate(this.sizeBytes);
  }

  async append(entry: Entry): Promise<void> {
    const line = Buffer.from(`${JSON.stringify(entry)}\n`, 'latin1');
    this.file.writeNow(line, this.sizeBytes);
    this.sizeBytes += line.length;
    // Concurrent fsyncs can finish in any order, but appends must complete in the order of the log.
    this.lastSync = Promise.all([this.lastSync, this.file.sync()]);
    await this.lastSync;
    (this.entries as Entry[]).push(entry);
  }
}

/**
 * Parses up to the first torn line. Any part of that line may be missing, and neither it nor any later line was
 * fsynced.
 */
function parseCompleteLines<Entry>(text: string): { readonly entries: Entry[]; readonly sizeBytes: number } {
  const entries: Entry[] = [];
  let sizeBytes = 0;
  for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', sizeBytes)) {
    try {
      entries.push(JSON.parse(text.slice(sizeBytes, end)) as Entry);
    } catch {
      break;
    }
    sizeBytes = end + 1;
  }
  return { entries, sizeBytes };
}
