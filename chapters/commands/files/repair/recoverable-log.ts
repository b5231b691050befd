/**
 * Follows a history through all logs of a folder, and finds out what of it is still there: which transactions follow each
 * other without a gap, and which numbers are missing.
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { expectedNextZxid } from '#20-data-files/next-zxid.js';
import type { EpochChange } from '#commands/files/repair/epoch-changes.js';
import { scanLog } from '#commands/files/repair/log-scanner.js';

/** Transactions that are nowhere. */
export interface MissingRange {
  readonly from: Zxid;
  /** Null when nobody knows how many there were. */
  readonly to: Zxid | null;
  readonly reason: string;
}

/** Whole transactions, one behind the other in a file. */
export interface LogSegment {
  readonly path: string;
  readonly startBytes: number;
  endBytes: number;
  readonly firstZxid: Zxid;
}

export interface TxnsAfterGap {
  transactions: number;
  readonly firstZxid: Zxid;
  lastZxid: Zxid;
}

export class RecoverableLog {
  readonly segments: LogSegment[] = [];
  transactions = 0;
  readonly missing: MissingRange[] = [];
  /** Those before the first transaction that is missing. */
  readonly epochChanges: EpochChange[] = [];
  /** Whole transactions behind the first that is missing; null when there are none. */
  afterGap: TxnsAfterGap | null = null;
  /** Nothing is missing up to here. */
  completeZxid: Zxid;
  /** The last transaction that was found. */
  lastZxid: Zxid;
  readonly includesAfterGap: boolean;
  private readonly knownGap: EpochChange | null;
  /** What has no transaction any more since the last one that was found. */
  private corruption: string | null = null;

  /**
   * @param snapshotZxid what comes up to here is in the snapshot
   * @param includesAfterGap whether transactions behind missing ones are taken, too
   * @param knownGap where the digests tell that something is missing
   */
  constructor(snapshotZxid: Zxid, includesAfterGap: boolean, knownGap: EpochChange | null = null) {
    this.completeZxid = snapshotZxid;
    this.lastZxid = snapshotZxid;
    this.includesAfterGap = includesAfterGap;
    this.knownGap = knownGap;
  }

  /** The last transaction that is taken. */
  get lastIncludedZxid(): Zxid {
    return this.includesAfterGap ? this.lastZxid : this.completeZxid;
  }

  /** How the last log ended: null when well. A write that a power cut has stopped looks like damage. */
  get tornTail(): string | null {
    return this.corruption;
  }

  /** The logs come in their order. */
  add(source: ByteSource): void {
    const { path } = source;
    let isMidFile = false;
    for (const region of scanLog(source)) {
      if (region.kind === 'damage') {
        const { startBytes, endBytes } = region;
        isMidFile = endBytes !== null;
        this.corruption = `${path} is damaged from offset ${startBytes} ${isMidFile ? `to ${endBytes}` : 'on'}`;
        continue;
      }
      if (region.zxid > this.lastZxid) {
        this.detectGap(region.zxid, isMidFile, path);
        this.addTxn(region, path);
      }
      this.corruption = null;
      isMidFile = false;
    }
  }

  /**
   * Something else tells that there were transactions up to here.
   * @param reason what
   */
  expectThrough(last: Zxid, reason: string): void {
    if (last <= this.lastZxid || isEpochStart(last)) return;
    this.missing.push({ from: zxid(this.lastZxid + 1n), to: last, reason });
  }

  /** @param followsCorruption in the same log: at the end of one there may be a write that nobody was told of */
  private detectGap(next: Zxid, followsCorruption: boolean, path: string): void {
    const last = this.lastZxid;
    if (next === last + 1n) return;
    const reason = this.corruption ?? `${path} goes on with 0x${next.toString(16)}`;
    const expected = expectedNextZxid(last, next);
    const isNewEpoch = expected > last + 1n;
    if (isNewEpoch && followsCorruption) this.missing.push({ from: zxid(last + 1n), to: null, reason });
    if (next > expected) this.missing.push({ from: expected, to: zxid(next - 1n), reason });
    if (next === this.knownGap?.next) {
      this.missing.push({
        from: zxid(last + 1n),
        to: null,
        reason: `${reason}, and the digests after that are of another tree`,
      });
    }
    if (this.missing.length === 0) this.epochChanges.push({ last, next });
  }

  private addTxn({ zxid: id, startBytes, endBytes }: TxnLocation, path: string): void {
    this.lastZxid = id;
    if (this.missing.length === 0) this.completeZxid = id;
    else {
      this.afterGap ??= { transactions: 0, firstZxid: id, lastZxid: id };
      this.afterGap.transactions++;
      this.afterGap.lastZxid = id;
      if (!this.includesAfterGap) return;
    }
    this.transactions++;
    const segment = this.segments.at(-1);
    if (segment?.path === path && segment.endBytes === startBytes) segment.endBytes = endBytes;
    else this.segments.push({ path, startBytes, endBytes, firstZxid: id });
  }
}

interface TxnLocation {
  readonly zxid: Zxid;
  readonly startBytes: number;
  readonly endBytes: number;
}

/** An epoch begins without a transaction. */
export const isEpochStart = (id: Zxid): boolean => (id & 0xffff_ffffn) === 0n;
