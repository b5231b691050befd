/**
 * Follows a history through all logs of a folder, and finds out what of it is still there: which transactions follow each
 * other without a gap, and which numbers are missing.
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { dueZxid } from '#20-data-files/next-zxid.js';
import type { EpochChange } from '#commands/files/repair/epoch-changes.js';
import { remainsOf } from '#commands/files/repair/log-scanner.js';

/** Transactions that are nowhere. */
export interface Missing {
  readonly from: Zxid;
  /** Null when nobody knows how many there were. */
  readonly to: Zxid | null;
  readonly because: string;
}

/** Whole transactions, one behind the other in a file. */
export interface LogPiece {
  readonly path: string;
  readonly startBytes: number;
  endBytes: number;
  readonly firstZxid: Zxid;
}

export interface Beyond {
  transactions: number;
  readonly firstZxid: Zxid;
  lastZxid: Zxid;
}

export class RecoverableLog {
  readonly pieces: LogPiece[] = [];
  transactions = 0;
  readonly missing: Missing[] = [];
  /** Those before the first transaction that is missing. */
  readonly epochChanges: EpochChange[] = [];
  /** Whole transactions behind the first that is missing; null when there are none. */
  beyond: Beyond | null = null;
  /** Nothing is missing up to here. */
  completeZxid: Zxid;
  /** The last transaction that was found. */
  lastZxid: Zxid;
  readonly takesBeyond: boolean;
  private readonly knownGap: EpochChange | null;
  /** What has no transaction any more since the last one that was found. */
  private damage: string | null = null;

  /**
   * @param snapshotZxid what comes up to here is in the snapshot
   * @param takesBeyond whether transactions behind missing ones are taken, too
   * @param knownGap where the digests tell that something is missing
   */
  constructor(snapshotZxid: Zxid, takesBeyond: boolean, knownGap: EpochChange | null = null) {
    this.completeZxid = snapshotZxid;
    this.lastZxid = snapshotZxid;
    this.takesBeyond = takesBeyond;
    this.knownGap = knownGap;
  }

  /** The last transaction that is taken. */
  get takenZxid(): Zxid {
    return this.takesBeyond ? this.lastZxid : this.completeZxid;
  }

  /** How the last log ended: null when well. A write that a power cut has stopped looks like damage. */
  get tornEnd(): string | null {
    return this.damage;
  }

  /** The logs come in their order. */
  add(source: ByteSource): void {
    const { path } = source;
    let isInside = false;
    for (const part of remainsOf(source)) {
      if (part.kind === 'damage') {
        const { startBytes, endBytes } = part;
        isInside = endBytes !== null;
        this.damage = `${path} is damaged from offset ${startBytes} ${isInside ? `to ${endBytes}` : 'on'}`;
        continue;
      }
      if (part.zxid > this.lastZxid) {
        this.lookForGap(part.zxid, isInside, path);
        this.take(part, path);
      }
      this.damage = null;
      isInside = false;
    }
  }

  /**
   * Something else tells that there were transactions up to here.
   * @param because what
   */
  noteExistence(last: Zxid, because: string): void {
    if (last <= this.lastZxid || isBeginOfEpoch(last)) return;
    this.missing.push({ from: zxid(this.lastZxid + 1n), to: last, because });
  }

  /** @param isBehindDamage in the same log: at the end of one there may be a write that nobody was told of */
  private lookForGap(next: Zxid, isBehindDamage: boolean, path: string): void {
    const last = this.lastZxid;
    if (next === last + 1n) return;
    const because = this.damage ?? `${path} goes on with 0x${next.toString(16)}`;
    const due = dueZxid(last, next);
    const isNewEpoch = due > last + 1n;
    if (isNewEpoch && isBehindDamage) this.missing.push({ from: zxid(last + 1n), to: null, because });
    if (next > due) this.missing.push({ from: due, to: zxid(next - 1n), because });
    if (next === this.knownGap?.next) {
      this.missing.push({
        from: zxid(last + 1n),
        to: null,
        because: `${because}, and the digests after that are of another tree`,
      });
    }
    if (this.missing.length === 0) this.epochChanges.push({ last, next });
  }

  private take({ zxid: id, startBytes, endBytes }: Taken, path: string): void {
    this.lastZxid = id;
    if (this.missing.length === 0) this.completeZxid = id;
    else {
      this.beyond ??= { transactions: 0, firstZxid: id, lastZxid: id };
      this.beyond.transactions++;
      this.beyond.lastZxid = id;
      if (!this.takesBeyond) return;
    }
    this.transactions++;
    const piece = this.pieces.at(-1);
    if (piece?.path === path && piece.endBytes === startBytes) piece.endBytes = endBytes;
    else this.pieces.push({ path, startBytes, endBytes, firstZxid: id });
  }
}

interface Taken {
  readonly zxid: Zxid;
  readonly startBytes: number;
  readonly endBytes: number;
}

/** An epoch begins without a transaction. */
export const isBeginOfEpoch = (id: Zxid): boolean => (id & 0xffff_ffffn) === 0n;
