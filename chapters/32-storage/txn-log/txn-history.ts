/**
 * Recently committed transactions for a DIFF sync, from memory or, if they are older, from the log. The log is read
 * without blocking the event loop, so the server keeps committing meanwhile.
 *
 * @apache server.ZKDatabase#getProposalsFromTxnLog
 */
import { type ByteRange, type Disk, DiskError, type Log } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { logsFrom, sortLogNames } from '#20-data-files/file-names.js';
import { readEntries, TxnLogCursor } from '#20-data-files/io/txn-log-cursor.js';
import type { CommittedLog, LoggedTxn } from '#32-storage/history/committed-log.js';
import type { LogIndex } from '#32-storage/txn-log/log-index.js';
import { threshold } from '#runtime/threshold.js';

export interface LogSources {
  readonly disk: Disk;
  readonly log?: Log;
  readonly logDirectory: string;
  /** The zxid before the first one of each epoch, where it is known. */
  readonly epochBoundaries: ReadonlyMap<Zxid, Zxid>;
  readonly maxEntryBytes: number;
  /** Default: a log is scanned from its start. */
  readonly index?: LogIndex;
}

/** What `TxnHistory` needs of its database. The values change over time. */
export interface HistorySources extends LogSources {
  /** The last committed zxid. */
  readonly lastZxid: Zxid;
  /** The size limit for the transactions read from the log. */
  readonly maxBytes: number;
}

/** The size limit for the transactions committed while the log is being read. */
const MAX_LATER_BYTES = 0x400_0000;

export class TxnHistory {
  private readonly committedLog: CommittedLog;
  private readonly sources: () => HistorySources;
  /** What `load` has read, while its callback runs. */
  private loaded: LoggedTxn[] | null = null;
  private loading: Promise<unknown> | null = null;

  constructor(committedLog: CommittedLog, sources: () => HistorySources) {
    this.committedLog = committedLog;
    this.sources = sources;
  }

  /**
   * Returns the committed transactions from a zxid onward, using only memory.
   * @param first the list starts with this zxid or, if it is absent, with the last one before it
   * @returns null if the range is not in memory
   */
  from(first: Zxid): LoggedTxn[] | null {
    const txns = this.loaded ?? this.committedLog.toArray();
    const start = txns.findLastIndex(({ zxid }) => zxid <= first);
    return start === -1 ? null : txns.slice(start);
  }

  /** Whether a learner with this last zxid needs no `load`, and would not overtake one that does. */
  isReadyFor(last: Zxid): boolean {
    return this.loading === null && !this.needsLog(last);
  }

  private needsLog(last: Zxid): boolean {
    const { first } = this.committedLog;
    return last !== this.sources().lastZxid && (first === undefined || first.zxid > last);
  }

  /**
   * Reads the log from `first` onward and then calls `use`. During that call, `from` covers `first`, unless the log
   * does not or the history is too large. Loads run one at a time, which bounds their memory.
   * @param isAbandoned skips the read, so that learners that time out and retry cannot keep the queue full
   */
  async load<T>(first: Zxid, use: () => T, isAbandoned = (): boolean => false): Promise<T> {
    while (this.loading) await this.loading;
    if (isAbandoned()) return use();
    const result = this.readAndUse(first, use).finally(() => {
      this.loading = null;
    });
    this.loading = result.catch(() => {});
    return result;
  }

  private async readAndUse<T>(first: Zxid, use: () => T): Promise<T> {
    if (!this.needsLog(first)) return use();
    const sources = this.sources();
    const [oldest, ...later] = this.committedLog.toArray();
    let laterBytes = 0;
    // The committed log may evict these before the read finishes.
    const unsubscribe = this.committedLog.subscribe((txn) => {
      laterBytes += txn.bytes.length;
      if (laterBytes <= threshold(MAX_LATER_BYTES)) later.push(txn);
    });
    try {
      const earlier = await readHistory(sources, first, oldest?.zxid ?? sources.lastZxid, sources.maxBytes);
      if (earlier !== null && laterBytes <= threshold(MAX_LATER_BYTES)) this.loaded = earlier.concat(later);
      return use();
    } finally {
      this.loaded = null;
      unsubscribe();
    }
  }
}

/**
 * @param maxBytes the limit for the transactions after `from`
 * @returns the transactions from the last one at or before `from` through `until`; null if the log cannot supply them
 */
export async function readHistory(
  sources: LogSources,
  from: Zxid,
  until: Zxid,
  maxBytes: number,
): Promise<LoggedTxn[] | null> {
  if (maxBytes < 0) return null;
  const { disk, epochBoundaries } = sources;
  try {
    const ranges = await locateRanges(sources, from, until, maxBytes);
    if (ranges === null) return null;
    const txns: LoggedTxn[] = [];
    for (const range of ranges) {
      const entries = await readEntries(disk, range.path, range);
      if (entries === null) return null;
      for (const entry of entries) txns.push(entry);
    }
    return isContiguous(txns, epochBoundaries) ? txns : null;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    sources.log?.warn('cannot read the log for a DIFF; sending a snapshot instead', error);
    return null;
  }
}

/** Consecutive entries of one log file. */
interface LogRange extends ByteRange {
  readonly path: string;
}

/** Looks only at entry headers, so a history that turns out to be too large costs no memory. */
async function locateRanges(
  sources: LogSources,
  from: Zxid,
  until: Zxid,
  maxBytes: number,
): Promise<LogRange[] | null> {
  const { disk, logDirectory, maxEntryBytes, index } = sources;
  const first = from < until ? from : until;
  const ranges: LogRange[] = [];
  let missingBytes = 0;
  for (const { name } of logsFrom(sortLogNames(await disk.listAsync(logDirectory)), from)) {
    const path = `${logDirectory}/${name}`;
    const cursor = new TxnLogCursor(disk, path, maxEntryBytes, index?.positionBefore(path, first));
    if (ranges.length === 0) await cursor.seek(first);
    let startBytes = ranges.length === 0 ? null : cursor.startBytes;
    while (cursor.nextInMemory() || (await cursor.next())) {
      const { zxid, endBytes } = cursor;
      if (zxid <= from && ranges.length === 0) startBytes = cursor.startBytes;
      else missingBytes += endBytes - cursor.startBytes;
      if (startBytes === null || zxid > until || missingBytes > maxBytes) return null;
      if (zxid === until) return [...ranges, { path, startBytes, endBytes }];
    }
    if (cursor.isCorrupt) return null;
    if (startBytes !== null) ranges.push({ path, startBytes, endBytes: cursor.endBytes });
  }
  return null;
}

/** Zxids prove that nothing is missing only within an epoch. */
function isContiguous(txns: readonly LoggedTxn[], epochBoundaries: ReadonlyMap<Zxid, Zxid>): boolean {
  return txns.every(({ zxid }, index) => {
    const previous = txns[index - 1]?.zxid;
    return previous === undefined || zxid === previous + 1n || epochBoundaries.get(zxid) === previous;
  });
}
