/**
 * A sparse index from zxids to positions in the log files that this process has written. Without it, a leader that prepares a
 * DIFF would have to scan a log from its start, and a log can be gigabytes long.
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import { FILE_HEADER_BYTES } from '#20-data-files/txn-log-format.js';
import { threshold } from '#runtime/threshold.js';

const SPACING_BYTES = 0x10_0000;
/** Enough for the last 8 GiB. */
const MAX_ENTRIES = 8192;

interface IndexEntry {
  readonly path: string;
  readonly zxid: Zxid;
  readonly positionBytes: number;
}

export class LogIndex {
  private readonly entries: IndexEntry[] = [];

  /** Records that the entry with this zxid starts at this position. Call in log order. */
  add(path: string, zxid: Zxid, positionBytes: number): void {
    const last = this.entries.at(-1);
    if (positionBytes - (last?.path === path ? last.positionBytes : 0) < threshold(SPACING_BYTES)) return;
    if (this.entries.push({ path, zxid, positionBytes }) > threshold(MAX_ENTRIES)) this.entries.shift();
  }

  /** Returns the position of an entry at or before this zxid, or of the file's first entry if none is indexed. */
  positionBefore(path: string, zxid: Zxid): number {
    return (
      this.entries.findLast((entry) => entry.path === path && entry.zxid <= zxid)?.positionBytes ?? FILE_HEADER_BYTES
    );
  }
}
