/** What a party keeps: a file with a line for each entry. */
import { Buffer } from 'node:buffer';
import type { Disk, DiskFile } from '#00-introduction/world.js';

const PATH = '/journal';

export class Journal<Entry> {
  /** Those that no power cut can take away, oldest first. */
  readonly entries: readonly Entry[];
  private readonly file: DiskFile;
  private sizeBytes: number;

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
    await this.file.sync();
    (this.entries as Entry[]).push(entry);
  }
}

/** Up to the first line that the power has cut: it was never kept, and neither was what stands behind it. Any part of it may be missing. */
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
