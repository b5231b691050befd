/**
 * Reports that the data in memory is growing. No timer fires while a server loads a snapshot or replays its log, so the
 * structures that grow report it themselves, and the memory monitor (`26-monitoring/memory/`) checks the heap from
 * inside those loops.
 *
 * The heap belongs to the process, so there is one listener per process. A simulated server has none.
 */

const REPORT_INTERVAL_BYTES = 0x4_0000;

let listener: (() => void) | null = null;
let unreportedBytes = 0;

/** @param bytes a rough estimate of what was just allocated */
export function reportMemoryGrowth(bytes: number): void {
  unreportedBytes += bytes;
  if (unreportedBytes < REPORT_INTERVAL_BYTES) return;
  unreportedBytes = 0;
  listener?.();
}

/** @param next called in the middle of a tree mutation, so it must not access the tree; null removes the listener */
export function onMemoryGrowth(next: (() => void) | null): void {
  listener = next;
}
