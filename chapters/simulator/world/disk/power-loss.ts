/**
 * What a power cut leaves of the writes that were not synced.
 *
 * The operating system keeps them in memory and writes them out when it likes, in any order, a sector of 512 bytes at
 * a time. So each sector holds what it held at some moment since the last sync, on its own: a write may be kept, lost,
 * or torn, and a later one may be there without an earlier one. A sector is not mixed: what a later write left of an
 * earlier one in it comes along. Only the very last sector of a torn write may be cut inside.
 */

import type { SparseBytes } from '#simulator/world/disk/sparse-bytes.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const SECTOR_BYTES = 512;

/**
 * What a power cut does to the changes that were not synced:
 *
 * - `any`: each has its own fate, by chance; over many seeds that is everything below, and more
 * - `lost`: none is there, neither bytes nor names
 * - `emptied`: the new names are there, and the bytes are not
 * - `torn`: all are there, but of each file the last write ends in its middle
 * - `reordered`: the latest is there, and those before it are not
 */
export type PowerLossMode = 'any' | 'lost' | 'emptied' | 'torn' | 'reordered';

export type FileChange =
  | { readonly kind: 'write'; readonly position: number; readonly bytes: Uint8Array }
  | { readonly kind: 'resize'; readonly sizeBytes: number };

/** Whose turn it was last in a sector, and how far it came. */
interface LastWrite {
  readonly change: number;
  readonly end: number;
}

/**
 * Adds to the durable content what happens to survive of the changes since.
 * @param changes all that were made since the last sync, oldest first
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
  // The size of a file is kept elsewhere than its bytes: it may have grown before they were there.
  if (lossMode === 'any' && random.integer(4) === 0) durable.resize(Math.max(durable.sizeBytes, fullSizeBytes));
}

function sizeAfter(sizeBytes: number, changes: readonly FileChange[]): number {
  return changes.reduce(
    (size, change) =>
      change.kind === 'resize' ? change.sizeBytes : Math.max(size, change.position + change.bytes.length),
    sizeBytes,
  );
}

/** How far a write got in a sector: the position up to which it is there, 0 when not at all. */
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

/** All lost, all kept, kept up to a point in time, or each write for itself. */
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
    case 0: // a first part, in whole sectors
      return (_sector, end) => (end <= tearPosition ? end : 0);
    case 1: // a first part, up to any byte
      return (_sector, end) => Math.min(end, tearPosition);
    default: // any of its sectors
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
  for (let start = position; start < end; ) {
    const sector = Math.floor(start / SECTOR_BYTES);
    const next = Math.min(end, (sector + 1) * SECTOR_BYTES);
    visit(sector, start, next);
    start = next;
  }
}
