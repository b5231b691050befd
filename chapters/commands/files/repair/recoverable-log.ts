/**
 * Traces the transaction history through all logs of a data directory, to determine which transactions are contiguous
 * and which zxids are missing.
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { corruptLastEntryError } from '#20-data-files/io/corrupt-last-entry.js';
import { expectedNextZxid } from '#20-data-files/next-zxid.js';
import type { EpochChange } from '#commands/files/repair/epoch-changes.js';
import { scanLog } from '#commands/files/repair/log-scanner.js';

/** A range of transactions that no log contains. */
export interface MissingRange {
  readonly from: Zxid;
  /** Null if the end of the range is unknown. */
  readonly to: Zxid | null;
  readonly reason: string;
}

/** A contiguous run of valid entries in one file. */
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
  /** The epoch changes before the first gap. */
  readonly epochChanges: EpochChange[] = [];
  /** The valid transactions after the first gap, or null if there are none. */
  afterGap: TxnsAfterGap | null = null;
  /** The history has no gap up to this zxid. */
  completeZxid: Zxid;
  /** The highest zxid found. */
  lastZxid: Zxid;
  /** Whether no power loss can explain `tornTail`. */
  hasCorruptTail = false;
  readonly includesAfterGap: boolean;
  private readonly knownGap: EpochChange | null;
  /** Describes the corruption, if any, found since the last valid transaction. */
  private corruption: string | null = null;

  /**
   * @param snapshotZxid the snapshot covers all transactions up to this zxid
   * @param includesAfterGap whether to include transactions after a gap
   * @param knownGap an epoch change at which the digests show that transactions are missing
   */
  constructor(snapshotZxid: Zxid, includesAfterGap: boolean, knownGap: EpochChange | null = null) {
    this.completeZxid = snapshotZxid;
    this.lastZxid = snapshotZxid;
    this.includesAfterGap = includesAfterGap;
    this.knownGap = knownGap;
  }

  /** The zxid of the last transaction included in the recovery. */
  get lastIncludedZxid(): Zxid {
    return this.includesAfterGap ? this.lastZxid : this.completeZxid;
  }

  /** Describes corruption at the end of the last log, or is null. A power loss may have torn a write there. */
  get tornTail(): string | null {
    return this.corruption;
  }

  /** Scans the next log. Logs must be added oldest first. */
  add(source: ByteSource): void {
    const { path } = source;
    let [isMidFile, isEmpty] = [false, true];
    for (const region of scanLog(source)) {
      isEmpty = false;
      if (region.kind === 'corruption') {
        const { startBytes, endBytes } = region;
        isMidFile = endBytes !== null;
        this.hasCorruptTail = !isMidFile && startBytes > 0 && corruptLastEntryError(source, startBytes) !== null;
        this.corruption = `${path} is corrupt from offset ${startBytes} to ${isMidFile ? endBytes : 'the end'}`;
        continue;
      }
      if (region.zxid > this.lastZxid) {
        this.detectGap(region.zxid, isMidFile, path);
        this.addTxn(region, path);
      }
      this.corruption = null;
      this.hasCorruptTail = false;
      isMidFile = false;
    }
    if (isEmpty) this.corruption ??= `${path} is empty`;
  }

  /**
   * Records outside evidence that transactions up to `last` existed, and marks any that were not found as missing.
   * @param reason a description of the evidence
   * @param to null if more may be missing after `last`
   */
  expectThrough(last: Zxid, reason: string, to: Zxid | null = last): void {
    const reported = this.missing.at(-1)?.to ?? this.lastZxid;
    const known = reported > this.lastZxid ? reported : this.lastZxid;
    if (last <= known || isEpochStart(last)) return;
    this.missing.push({ from: zxid(known + 1n), to, reason });
  }

  /**
   * @param followsCorruption corruption in the same log precedes `next`; at the end of a log it may be just an
   * unacknowledged write
   */
  private detectGap(next: Zxid, followsCorruption: boolean, path: string): void {
    const last = this.lastZxid;
    if (next === last + 1n) return;
    const reason = this.corruption ?? `${path} continues at 0x${next.toString(16)}`;
    const expected = expectedNextZxid(last, next);
    const isNewEpoch = expected > last + 1n;
    if (isNewEpoch && followsCorruption) this.missing.push({ from: zxid(last + 1n), to: null, reason });
    if (next > expected) this.missing.push({ from: expected, to: zxid(next - 1n), reason });
    if (next === this.knownGap?.next) {
      this.missing.push({
        from: zxid(last + 1n),
        to: null,
        reason: `${reason}, and the digests after that do not match`,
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

/** A zxid with a counter of 0 marks the start of an epoch and belongs to no transaction. */
export const isEpochStart = (id: Zxid): boolean => (id & 0xffff_ffffn) === 0n;
