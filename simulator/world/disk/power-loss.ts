/**
 * The power loss model, which decides what survives of the writes that were not fsynced.
 *
 * The operating system caches writes and flushes them at any time and in any order, one 512-byte sector at a time. Each
 * sector therefore independently holds the contents that it had at some point since the last fsync. A write may be
 * persisted, lost or torn, and a later write may survive without an earlier one. Within a sector, writes are not
 * reordered: if a write survives there, so do the earlier writes to that sector. Only the last sector of a torn write
 * can be partially written.
 */

import type { SparseBytes } from '#simulator/world/disk/sparse-bytes.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const SECTOR_BYTES = 512;

/**
 * What a power loss does to the changes that were not fsynced:
 *
 * - `any`: the outcome of each change is random. Across seeds this covers all the modes below, and more.
 * - `lost`: all changes to file contents and directory entries are lost.
 * - `emptied`: directory entries survive, but file contents are lost.
 * - `torn`: all changes survive, except that the last write to each file stops halfway.
 * - `reordered`: only the most recent change survives.
 */
export type PowerLossMode = 'any' | 'lost' | 'emptied' | 'torn' | 'reordered';

export type FileChange =
  | { readonly kind: 'write'; readonly position: number; readonly bytes: Uint8Array }
  | { readonly kind: 'resize'; readonly sizeBytes: number };

/** The last write that reached a sector, and the position up to which it was persisted. */
interface LastWrite {
  readonly change: number;
  readonly end: number;
}

/**
 * Applies to `durable` the changes that survive a power loss.
 * @param changes all changes since the last fsync, oldest first
 */
export function applySurvivingChanges(
  durable: SparseBytes,
  changes: readonly FileChange[],
  random: SeededRandom,
  lossMode: PowerLossMode = 'any',
): void {
  if (changes.length === 0) return;
  const fullSizeBytes = sizeAfter(durable.sizeBytes, changes);
  const outcomes =
    lossMode === 'any'
      ? randomOutcomes(changes, random)
      : changes.map((change, i) => outcomeOf(change, i === changes.length - 1, lossMode));
  const lastWrites = new Map<number, LastWrite>();
  changes.forEach((change, index) => {
    if (change.kind !== 'write') return;
    forEachSector(change, (sector, _start, end) => {
      const persistedEnd = outcomes[index]?.(sector, end) ?? 0;
      if (persistedEnd > 0) lastWrites.set(sector, { change: index, end: persistedEnd });
    });
  });
  changes.forEach((change, index) => {
    if (change.kind === 'resize') {
      if (outcomes[index]?.(0, 1) === 1) durable.resize(change.sizeBytes);
      return;
    }
    forEachSector(change, (sector, start, end) => {
      const last = lastWrites.get(sector);
      if (last === undefined || last.change < index) return;
      const pieceEnd = last.change === index ? last.end : end;
      if (pieceEnd <= start) return;
      durable.write(change.bytes.subarray(start - change.position, pieceEnd - change.position), start);
    });
  });
  // The file size is metadata, so it can be persisted before the data is.
  if (lossMode === 'any' && random.integer(4) === 0) durable.resize(Math.max(durable.sizeBytes, fullSizeBytes));
}

function sizeAfter(sizeBytes: number, changes: readonly FileChange[]): number {
  return changes.reduce(
    (size, change) =>
      change.kind === 'resize' ? change.sizeBytes : Math.max(size, change.position + change.bytes.length),
    sizeBytes,
  );
}

/** Returns the position up to which a write was persisted in a sector, or 0 if none of it was. */
type WriteOutcome = (sector: number, endOfPiece: number) => number;

const PERSISTED: WriteOutcome = (_sector, endOfPiece) => endOfPiece;
const LOST: WriteOutcome = () => 0;

function outcomeOf(change: FileChange, isLast: boolean, lossMode: Exclude<PowerLossMode, 'any'>): WriteOutcome {
  if (lossMode === 'lost' || lossMode === 'emptied') return LOST;
  if (lossMode === 'reordered') return isLast ? PERSISTED : LOST;
  if (!isLast || change.kind === 'resize') return PERSISTED;
  const middle = change.position + Math.floor(change.bytes.length / 2);
  return (_sector, end) => Math.min(end, middle);
}

/** Picks one of: all lost, all persisted, a prefix persisted, or an independent outcome for each change. */
function randomOutcomes(changes: readonly FileChange[], random: SeededRandom): WriteOutcome[] {
  const mode = random.integer(5);
  if (mode === 0) return changes.map(() => LOST);
  if (mode === 1) return changes.map(() => PERSISTED);
  if (mode === 2) {
    const tornIndex = random.integer(changes.length);
    return changes.map((change, i) =>
      i < tornIndex ? PERSISTED : i > tornIndex ? LOST : randomTornWrite(change, random),
    );
  }
  return changes.map((change) => [PERSISTED, LOST, randomTornWrite(change, random)][random.integer(3)] ?? LOST);
}

function randomTornWrite(change: FileChange, random: SeededRandom): WriteOutcome {
  if (change.kind === 'resize') return random.integer(2) === 0 ? PERSISTED : LOST;
  const { position, bytes } = change;
  const tearPosition = position + random.integer(bytes.length + 1);
  switch (random.integer(3)) {
    case 0: // a prefix of whole sectors
      return (_sector, end) => (end <= tearPosition ? end : 0);
    case 1: // a prefix that ends at any byte
      return (_sector, end) => Math.min(end, tearPosition);
    default: // any subset of the sectors
      return randomSectorSubset(change, random);
  }
}

function randomSectorSubset(change: FileChange & { kind: 'write' }, random: SeededRandom): WriteOutcome {
  const persistedSectors = new Set<number>();
  forEachSector(change, (sector) => {
    if (random.integer(2) === 0) persistedSectors.add(sector);
  });
  return (sector, end) => (persistedSectors.has(sector) ? end : 0);
}

function forEachSector(
  { position, bytes }: FileChange & { kind: 'write' },
  visit: (sector: number, start: number, end: number) => void,
): void {
  const end = position + bytes.length;
  for (let start = position; start < end;) {
    const sector = Math.floor(start / SECTOR_BYTES);
    const next = Math.min(end, (sector + 1) * SECTOR_BYTES);
    visit(sector, start, next);
    start = next;
  }
}
