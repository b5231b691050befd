/**
 * What lies after the last whole entry of a log: nothing, a torn tail, or damage?
 *
 * A power cut may leave any mix of old and new sectors in the part of the file that was written and not yet synced.
 * The disk need not keep their order. So the last batch may look like anything: half an entry, an entry of the right
 * length with zeros inside, zeros followed by half an entry. Nobody was told that these transactions are done, because
 * a server answers after the sync; to drop them is right. But a *synced* entry whose sector went bad looks the same,
 * and to drop that one and all after it would lose what clients were promised.
 *
 * The rule: a bad entry of the last log may be cut off, with all that follows, when
 *
 *     no whole entry begins at any later byte, or
 *     a sector between its beginning and that entry is all zeros, or
 *     such a sector ends in zeros where the format requires nonzero bytes (torn-sector.ts).
 *
 * A whole entry after a bad one was written later than it: perhaps in the same unsynced batch, perhaps in one that was
 * synced and acknowledged. Zeros tell the two apart. The log is filled ahead with them, so a sector that was not written
 * before the power went still has them, while a sector that was written and went bad has anything else. (etcd decides by
 * the same sign.) What the rule can't see: damage to the very last synced entry, a disk that turns a sector that it had
 * promised to keep into zeros, and a bad bit in an entry whose own data fill a sector with zeros. So whoever cuts off
 * whole entries keeps a copy of them.
 *
 * The data of a node may be a piece of a log. What looks like an entry there has an old zxid, mostly, and does not count.
 */
import { Buffer } from 'node:buffer';
import type { Zxid } from '#06-network-protocol/ids.js';
import { adler32 } from '#20-data-files/io/adler32.js';
import { type ByteSource, ByteWindow, DEFAULT_WINDOW_BYTES } from '#20-data-files/io/byte-source.js';
import { hasTornSector, SECTOR_BYTES } from '#20-data-files/torn-sector.js';
import {
  END_OF_ENTRY,
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  MIN_BODY_BYTES,
} from '#20-data-files/txn-log-format.js';

export type LogTail =
  /** Zeros, or nothing: the log is sound and can be appended to. */
  | { readonly kind: 'clean' }
  /** Something, but no whole entry. The bytes have to be cut off before anything is appended. */
  | { readonly kind: 'torn' }
  /** A whole entry begins at `entryBytes`: what lies before it was damaged after it had been written. */
  | { readonly kind: 'entries-follow'; readonly entryBytes: number }
  /** Too many bytes that look like entries and are not. To be taken for damage. */
  | { readonly kind: 'undecided' };

/** How many bytes of would-be entries are checksummed before the search is given up: a tenth of a second. */
const MAX_CHECKED_BYTES = 0x1000_0000;

const ZEROS = Buffer.alloc(DEFAULT_WINDOW_BYTES);

/**
 * Looks at everything from `fromBytes` to the end of the source.
 *
 * Zeros are compared a window at a time: the 64 MiB that Apache preallocates take tens of milliseconds. Elsewhere each byte offset
 * is tried as the beginning of an entry, which costs a few nanoseconds: upper half of the checksum 0, a possible
 * length, the closing 'B'; only then the checksum. The search ends at the first whole entry.
 *
 * @param fromBytes where the last whole entry ends
 * @param maxEntryBytes the longest body that is believed
 * @param lastZxid of the last whole entry: those that were written after it have a higher one
 */
export function classifyTail(source: ByteSource, fromBytes: number, maxEntryBytes: number, lastZxid: Zxid): LogTail {
  const window = new ByteWindow(source);
  let clean = true;
  let checkedBytes = 0;
  let offset = fromBytes;
  for (;;) {
    const available = window.ensure(offset, ENTRY_OVERHEAD_BYTES + MIN_BODY_BYTES);
    const start = offset - window.baseBytes;
    if (isZero(window.memory, start, window.filledBytes)) {
      if (available < ENTRY_OVERHEAD_BYTES + MIN_BODY_BYTES) return { kind: clean ? 'clean' : 'torn' };
      // An entry may begin in the last zeros of the window: those of the upper half of its checksum.
      offset += Math.max(1, available - ENTRY_PREFIX_BYTES);
      continue;
    }
    clean = false;
    if (available < ENTRY_OVERHEAD_BYTES + MIN_BODY_BYTES) return { kind: 'torn' };
    const candidate = findCandidate(window.memory, start, window.filledBytes, maxEntryBytes);
    offset = window.baseBytes + candidate.at;
    if (candidate.bodyBytes === 0) continue;
    if (hasEndOfEntryMarker(source, offset, candidate.bodyBytes)) {
      checkedBytes += candidate.bodyBytes;
      if (checkedBytes > MAX_CHECKED_BYTES) return { kind: 'undecided' };
      window.ensure(offset, ENTRY_OVERHEAD_BYTES + candidate.bodyBytes);
      if (hasValidChecksum(window, offset, candidate.bodyBytes) && zxidOf(window, offset) > lastZxid) {
        return { kind: 'entries-follow', entryBytes: offset };
      }
    }
    offset++;
  }
}

/** An entry begins with so many zeros: the upper half of its checksum. */
const LEADING_ZEROS = 4;

/**
 * Whether a sector of an invalid entry was never written, or only partly written.
 * @param startBytes where the entry begins
 * @param nextEntryBytes where the next whole entry begins: what was lost lies before it, whatever length the bad entry says
 */
export function hasUnwrittenSector(source: ByteSource, startBytes: number, nextEntryBytes: number): boolean {
  return hasZeroSector(source, startBytes, nextEntryBytes) || hasTornSector(source, startBytes, nextEntryBytes);
}

function hasZeroSector(source: ByteSource, startBytes: number, nextEntryBytes: number): boolean {
  const sector = Buffer.alloc(SECTOR_BYTES);
  // Also the sector in which the next entry begins: that one is whole without it, if it has only its first zeros there.
  for (let at = startBytes; at < nextEntryBytes; ) {
    const sectorEnd = (Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES;
    const read = source.read(sector.subarray(0, sectorEnd - at), at);
    if (isZero(sector, 0, read) && (at > startBytes || read > LEADING_ZEROS)) return true;
    at = sectorEnd;
  }
  return false;
}

/**
 * The same of the sector with the header, of which a few bytes may be there. By the rule above that is a first batch
 * that was never synced, whatever has reached the disk behind it.
 */
export const isFirstSectorUnwritten = (source: ByteSource): boolean => hasZeroSector(source, MAGIC_BYTES, SECTOR_BYTES);
const MAGIC_BYTES = 4;

interface Candidate {
  /** Index of the candidate, or of the first byte that was not tried. */
  readonly at: number;
  /** 0 when there is no candidate. */
  readonly bodyBytes: number;
}

/** The next place where the first twelve bytes could begin an entry. */
function findCandidate(memory: Buffer, start: number, end: number, maxEntryBytes: number): Candidate {
  const last = end - ENTRY_PREFIX_BYTES;
  for (let at = start; at <= last; at++) {
    // Four zeros begin an entry. A byte that is not zero rules out the places before it as well.
    if (memory[at + 3] !== 0) {
      at += 3;
      continue;
    }
    if (memory[at] !== 0 || memory[at + 1] !== 0 || memory[at + 2] !== 0) continue;
    const bodyBytes = memory.readInt32BE(at + 8);
    if (bodyBytes >= MIN_BODY_BYTES && bodyBytes <= maxEntryBytes) return { at, bodyBytes };
  }
  return { at: Math.max(start + 1, last + 1), bodyBytes: 0 };
}

/** Looks at this byte alone: by its false length a candidate may be larger than all that has to be in memory. */
function hasEndOfEntryMarker(source: ByteSource, offset: number, bodyBytes: number): boolean {
  const last = Buffer.alloc(1);
  return source.read(last, offset + ENTRY_PREFIX_BYTES + bodyBytes) === 1 && last[0] === END_OF_ENTRY;
}

function hasValidChecksum(window: ByteWindow, offset: number, bodyBytes: number): boolean {
  const at = offset - window.baseBytes;
  const bodyStart = at + ENTRY_PREFIX_BYTES;
  return adler32(window.memory, bodyStart, bodyStart + bodyBytes) === window.memory.readUInt32BE(at + 4);
}

/** A body begins with the session (8 bytes), the number of the request (4) and the zxid. */
const zxidOf = (window: ByteWindow, offset: number): bigint =>
  window.memory.readBigInt64BE(offset - window.baseBytes + ENTRY_PREFIX_BYTES + 12);

function isZero(memory: Buffer, start: number, end: number): boolean {
  // A quick no: most pieces that are not zero show it at once.
  for (let at = start; at < end && at < start + 16; at++) if (memory[at] !== 0) return false;
  for (let at = start; at < end; at += ZEROS.length) {
    const chunkEnd = Math.min(end, at + ZEROS.length);
    if (!memory.subarray(at, chunkEnd).equals(ZEROS.subarray(0, chunkEnd - at))) return false;
  }
  return true;
}
