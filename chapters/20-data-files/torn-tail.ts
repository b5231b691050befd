/**
 * Classifies the bytes after the last valid entry of a log as padding, a torn write or corruption.
 *
 * After a power loss, the part of the file that was written but not yet fsynced may contain any mix of old and new
 * sectors, because the disk may reorder writes. The last batch can therefore look like half an entry, an entry of the
 * right length with zeros inside, or zeros followed by half an entry. It is safe to discard, since a server
 * acknowledges a transaction only after the fsync. But an *fsynced* entry in a corrupt sector looks the same, and
 * discarding it and everything after it would lose acknowledged writes.
 *
 * The rule: the newest log may be truncated at an invalid entry if
 *
 *     no valid entry starts at any later offset, or
 *     a sector between the invalid entry's start and the next valid entry is all zeros, or
 *     such a sector ends in zeros where the format requires nonzero bytes (torn-sector.ts).
 *
 * A valid entry after an invalid one was written later, either in the same unsynced batch or in one that was fsynced
 * and acknowledged. Zeros distinguish the two cases. The log is preallocated with zeros, so a sector that was never
 * written still contains them, whereas a corrupt sector contains something else. (etcd uses the same test.) The rule
 * cannot detect corruption of the very last fsynced entry, a disk that zeroes an fsynced sector, or a flipped bit in an
 * entry whose own data fills a sector with zeros. A caller that truncates valid entries therefore keeps a copy of them.
 *
 * Node data may itself contain part of a log. Such embedded entries usually have an old zxid, and are then ignored.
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
  /** Empty or all zeros. The log is intact and can be appended to. */
  | { readonly kind: 'clean' }
  /** Nonzero bytes, but no valid entry. They must be truncated before anything is appended. */
  | { readonly kind: 'torn' }
  /** A valid entry starts at `entryBytes`, so the invalid bytes before it may be corruption of acknowledged data. */
  | { readonly kind: 'entries-follow'; readonly entryBytes: number }
  /** The search hit its limit because too many bytes resemble entries. Treat this as corruption. */
  | { readonly kind: 'undecided' };

/** The maximum number of candidate bytes to checksum before abandoning the search: about 100 ms of work. */
const MAX_CHECKED_BYTES = 0x1000_0000;

const ZEROS = Buffer.alloc(DEFAULT_WINDOW_BYTES);

/**
 * Scans from `fromBytes` to the end of the source, and stops at the first valid entry.
 *
 * Zeros are compared one window at a time, so the 64 MiB that Apache preallocates take tens of milliseconds. Elsewhere,
 * every offset is tried as the start of an entry, at a few nanoseconds each. The cheap tests come first: a zero upper
 * half of the checksum, a plausible length and the closing 'B'. Only then is the checksum computed.
 *
 * @param fromBytes the end offset of the last valid entry
 * @param maxEntryBytes the maximum accepted body length
 * @param lastZxid the zxid of the last valid entry; any entry written after it has a higher zxid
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
      // An entry may start in the window's last zeros, because the upper half of its checksum is zero.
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

/** The number of zero bytes at the start of every entry: the upper half of its checksum. */
const LEADING_ZEROS = 4;

/**
 * Whether a sector of an invalid entry was never written, or only partly written.
 * @param startBytes where the invalid entry starts
 * @param nextEntryBytes where the next valid entry starts; this bounds the search, since the invalid entry's length may
 * be wrong
 */
export function hasUnwrittenSector(source: ByteSource, startBytes: number, nextEntryBytes: number): boolean {
  return hasZeroSector(source, startBytes, nextEntryBytes) || hasTornSector(source, startBytes, nextEntryBytes);
}

function hasZeroSector(source: ByteSource, startBytes: number, nextEntryBytes: number): boolean {
  const sector = Buffer.alloc(SECTOR_BYTES);
  // Include the sector in which the next entry starts: if only its leading zeros lie there, it is valid even though
  // that sector was never written.
  for (let at = startBytes; at < nextEntryBytes;) {
    const sectorEnd = (Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES;
    const read = source.read(sector.subarray(0, sectorEnd - at), at);
    if (isZero(sector, 0, read) && (at > startBytes || read > LEADING_ZEROS)) return true;
    at = sectorEnd;
  }
  return false;
}

/**
 * Whether the sector that holds the file header was never written, apart from its first few bytes. By the rule above,
 * the first batch was then never fsynced, regardless of which later sectors reached the disk.
 */
export const isFirstSectorUnwritten = (source: ByteSource): boolean => hasZeroSector(source, MAGIC_BYTES, SECTOR_BYTES);
const MAGIC_BYTES = 4;

interface Candidate {
  /** The index of the candidate or, if there is none, of the first byte not yet tried. */
  readonly at: number;
  /** 0 if there is no candidate. */
  readonly bodyBytes: number;
}

/** Finds the next index at which 12 bytes form a plausible entry prefix. */
function findCandidate(memory: Buffer, start: number, end: number, maxEntryBytes: number): Candidate {
  const last = end - ENTRY_PREFIX_BYTES;
  for (let at = start; at <= last; at++) {
    // An entry starts with four zeros, so a nonzero byte also rules out the three offsets before it.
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

/** Reads only the marker byte, because a false candidate's length may be too large to load into memory. */
function hasEndOfEntryMarker(source: ByteSource, offset: number, bodyBytes: number): boolean {
  const last = Buffer.alloc(1);
  return source.read(last, offset + ENTRY_PREFIX_BYTES + bodyBytes) === 1 && last[0] === END_OF_ENTRY;
}

function hasValidChecksum(window: ByteWindow, offset: number, bodyBytes: number): boolean {
  const at = offset - window.baseBytes;
  const bodyStart = at + ENTRY_PREFIX_BYTES;
  return adler32(window.memory, bodyStart, bodyStart + bodyBytes) === window.memory.readUInt32BE(at + 4);
}

/** A body starts with the session ID (8 bytes), the cxid (4 bytes) and the zxid. */
const zxidOf = (window: ByteWindow, offset: number): bigint =>
  window.memory.readBigInt64BE(offset - window.baseBytes + ENTRY_PREFIX_BYTES + 12);

export function isZero(memory: Buffer, start: number, end: number): boolean {
  // Fast path: most nonzero ranges have a nonzero byte near the start.
  for (let at = start; at < end && at < start + 16; at++) if (memory[at] !== 0) return false;
  for (let at = start; at < end; at += ZEROS.length) {
    const chunkEnd = Math.min(end, at + ZEROS.length);
    if (!memory.subarray(at, chunkEnd).equals(ZEROS.subarray(0, chunkEnd - at))) return false;
  }
  return true;
}
