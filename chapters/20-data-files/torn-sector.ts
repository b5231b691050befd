/**
 * Detects a write that a power loss interrupted in the middle of a sector: the sector has new bytes up to some offset,
 * and the preallocated zeros from there to its end.
 *
 * Trailing zeros alone prove nothing, because node data may contain zeros. They count only where the log format
 * requires nonzero bytes. A tear that affects only the data of a long entry looks like corruption, and is treated as
 * corruption.
 */
import { Buffer } from 'node:buffer';
import { adler32 } from '#20-data-files/io/adler32.js';
import { type ByteSource, ByteWindow } from '#20-data-files/io/byte-source.js';
import { ENTRY_OVERHEAD_BYTES, ENTRY_PREFIX_BYTES, MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';

/** The unit in which a disk writes. */
export const SECTOR_BYTES = 512;

/** Offsets from the start of an entry. */
const CHECKSUM_OFFSET = 4;
const LENGTH_OFFSET = 8;
const ZXID_OFFSET = ENTRY_PREFIX_BYTES + 12;
const ZXID_AND_TIME_BYTES = 16;

/**
 * Whether the zeros at the end of a sector cover an invalid entry's length, its zxid and time, or its closing 'B'.
 * @param startBytes where the invalid entry starts
 * @param nextEntryBytes where the next valid entry starts
 */
export function hasTornSector(source: ByteSource, startBytes: number, nextEntryBytes: number): boolean {
  const prefix = Buffer.alloc(ENTRY_PREFIX_BYTES);
  source.read(prefix, startBytes);
  const fields = [
    { at: startBytes + LENGTH_OFFSET, bytes: 4 },
    { at: startBytes + ZXID_OFFSET, bytes: ZXID_AND_TIME_BYTES },
    { at: startBytes + ENTRY_PREFIX_BYTES + prefix.readUInt32BE(LENGTH_OFFSET), bytes: 1 },
  ];
  return (
    fields.some(({ at, bytes }) => at + bytes <= nextEntryBytes && isZeroToSectorEnd(source, at, bytes)) &&
    !hasIntactBody(source, startBytes, nextEntryBytes, prefix.readUInt32BE(CHECKSUM_OFFSET))
  );
}

function isZeroToSectorEnd(source: ByteSource, at: number, fieldBytes: number): boolean {
  const rest = Buffer.alloc(Math.ceil((at + fieldBytes) / SECTOR_BYTES) * SECTOR_BYTES - at);
  return source.read(rest, at) === rest.length && rest.every((byte) => byte === 0);
}

/** If the checksum matches the bytes up to the next entry, the entry was fully written, and its length or 'B' is corrupt. */
function hasIntactBody(source: ByteSource, startBytes: number, nextEntryBytes: number, checksum: number): boolean {
  const bodyBytes = nextEntryBytes - startBytes - ENTRY_OVERHEAD_BYTES;
  if (bodyBytes <= 0 || bodyBytes > MAX_STORED_BYTES) return false;
  const window = new ByteWindow(source);
  window.ensure(startBytes + ENTRY_PREFIX_BYTES, bodyBytes);
  return adler32(window.memory, 0, bodyBytes) === checksum;
}
