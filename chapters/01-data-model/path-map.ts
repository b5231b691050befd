/**
 * A hash map keyed by path, used for nodes, outstanding changes and watches. It has the interface and iteration order
 * of a `Map`, which is slow for a server's most common operations. Creating a node looks up an absent key, and `Map`
 * detects a miss by comparing other keys that are scattered across memory. `Map` also leaves a tombstone for each
 * deleted key until the next rehash, so lookups of a lock's path, or of a path that is watched again after every event,
 * pass thousands of them. Here the hashes are contiguous, a key is compared only if all 32 bits of its hash match, and
 * deletion leaves no tombstone in the table.
 *
 * Keys and values are stored in two arrays in insertion order. The table uses open addressing with linear probing. Each
 * slot is two ints: the key's hash and its index in the arrays.
 *
 * Rehashing a large table all at once would stall clients, so it is incremental: the old table is kept for a while, and
 * every mutation migrates some of its slots. The old table is read-only. A stale index in it, whose key has been
 * deleted or has a new index, does not match that key.
 *
 * Invariants: at least half of the slots are free; no free slot lies between a key's home slot and its actual slot;
 * gaps make up at most half of each array, plus `MIN_GAPS`.
 */
import { ChunkedArray } from '#01-data-model/memory/chunked-array.js';
import { reportMemoryGrowth } from '#01-data-model/memory/memory-growth.js';
import { pathHash } from '#01-data-model/znode/node-path.js';

/** Keeps the map of outstanding changes, which fills and drains constantly, from resizing all the time. */
const MIN_SLOTS = 1024;
const MIN_GAPS = 1024;
/** Slots migrated per mutation, enough to finish long before the next resize. */
const REHASH_BATCH_SLOTS = 64;
/** Tables up to this size are rehashed all at once. */
const INCREMENTAL_REHASH_SLOTS = 0x1_0000;
/** The index that marks a free slot. Real indexes start at 1. */
const FREE = 0;
/** Roughly what an entry and its value take on the heap, without the path. */
const ENTRY_BYTES = 128;

/** The position of a long-running iteration. It stays valid while entries are added and deleted. */
export interface Cursor {
  nextIndex: number;
  /** The entries from this index on were added after the cursor was opened. */
  firstNewIndex: number;
}

export class PathMap<V extends object> {
  /** In insertion order, starting at index 1. A deleted entry leaves an undefined gap. */
  private paths = new ChunkedArray<string | undefined>(undefined);
  private valuesByIndex = new ChunkedArray<V | undefined>(undefined);
  private slots = new Int32Array(2 * MIN_SLOTS);
  /** The previous table during an incremental rehash. Its slots from `rehashPosition` on have not been migrated yet. */
  private oldSlots: Int32Array | null = null;
  private rehashPosition = 0;
  private count = 0;
  private deletedSinceResize = 0;
  private readonly cursors = new Set<Cursor>();

  /** The last successful lookup. Consecutive creates usually share a parent. */
  private cachedPath = '';
  private cachedValue: V | undefined;

  get size(): number {
    return this.count;
  }

  get(path: string): V | undefined {
    if (path === this.cachedPath && this.cachedValue !== undefined) return this.cachedValue;
    const index = this.indexAt(this.slotOf(path), path);
    if (index === FREE) return undefined;
    this.cachedPath = path;
    this.cachedValue = this.valuesByIndex.get(index);
    return this.cachedValue;
  }

  has(path: string): boolean {
    return this.get(path) !== undefined;
  }

  /** The map's own copy of a path. Keeping that in place of an equal string saves memory. */
  keyOf(path: string): string | undefined {
    return this.paths.get(this.indexAt(this.slotOf(path), path));
  }

  set(path: string, value: V): this {
    const slot = this.slotOf(path);
    const index = this.indexAt(slot, path);
    if (index === FREE) {
      this.slots[slot] = pathHash(path);
      this.slots[slot + 1] = this.paths.length;
      this.paths.push(path);
      this.valuesByIndex.push(value);
      this.count++;
      reportMemoryGrowth(ENTRY_BYTES + path.length);
      if (4 * this.count > this.slots.length) this.resize(2 * this.slots.length);
    } else {
      this.valuesByIndex.set(index, value);
      if (path === this.cachedPath) this.cachedValue = value;
    }
    if (this.oldSlots !== null) this.rehash(REHASH_BATCH_SLOTS);
    return this;
  }

  /** @returns false if the path was not in the map */
  delete(path: string): boolean {
    const slot = this.slotOf(path);
    const index = this.indexAt(slot, path);
    if (index === FREE) return false;
    this.paths.set(index, undefined);
    this.valuesByIndex.set(index, undefined);
    if (this.slots[slot + 1] !== FREE) this.freeSlot(slot);
    if (path === this.cachedPath) this.cachedValue = undefined;
    this.count--;
    this.deletedSinceResize++;
    if (this.paths.length > 2 * this.count + MIN_GAPS) this.compact();
    this.maybeShrink();
    if (this.oldSlots !== null) this.rehash(REHASH_BATCH_SLOTS);
    return true;
  }

  /** Iterates in insertion order. The map may change during the iteration; new entries are visited last. */
  *[Symbol.iterator](): IterableIterator<[string, V]> {
    const cursor = this.openCursor();
    try {
      for (let value = this.next(cursor); value !== undefined; value = this.next(cursor)) {
        yield [this.paths.get(cursor.nextIndex - 1) as string, value];
      }
    } finally {
      this.closeCursor(cursor);
    }
  }

  /** Iterates about twice as fast as the iterator. Call `next` until it returns undefined, then `closeCursor`. */
  openCursor(): Cursor {
    const cursor: Cursor = { nextIndex: 1, firstNewIndex: this.paths.length };
    this.cursors.add(cursor);
    return cursor;
  }

  /** @returns undefined after the last entry */
  next(cursor: Cursor, endIndex: number = this.paths.length): V | undefined {
    while (cursor.nextIndex < endIndex) {
      const value = this.valuesByIndex.get(cursor.nextIndex++);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  /** Whether the path has been in the map ever since the cursor was opened. */
  predates(path: string, cursor: Cursor): boolean {
    const index = this.indexAt(this.slotOf(path), path);
    return index !== FREE && index < cursor.firstNewIndex;
  }

  /** Whether the cursor has passed a path that is in the map. */
  isBehind(path: string, cursor: Cursor): boolean {
    return this.indexAt(this.slotOf(path), path) < cursor.nextIndex;
  }

  closeCursor(cursor: Cursor): void {
    this.cursors.delete(cursor);
  }

  *values(): IterableIterator<V> {
    for (const [, value] of this) yield value;
  }

  /** @param slot the result of `slotOf(path)` */
  private indexAt(slot: number, path: string): number {
    const index = this.slots[slot + 1] as number;
    if (index !== FREE || this.oldSlots === null) return index;
    return this.oldSlots[this.slotOf(path, this.oldSlots) + 1] as number;
  }

  /** The offset of the path's slot, or of the free slot where it would be inserted. */
  private slotOf(path: string, slots: Int32Array = this.slots): number {
    const lastSlot = slots.length - 2;
    const hash = pathHash(path);
    let probe = (hash << 1) & lastSlot;
    for (let index = slots[probe + 1] as number; index !== FREE; index = slots[probe + 1] as number) {
      if (slots[probe] === hash && this.paths.get(index) === path) return probe;
      probe = (probe + 2) & lastSlot;
    }
    return probe;
  }

  /** Backward-shift deletion: frees a slot and moves later entries of the probe run closer to their home slots. */
  private freeSlot(slot: number): void {
    const { slots } = this;
    const lastSlot = slots.length - 2;
    let gap = slot;
    for (let probe = (gap + 2) & lastSlot; slots[probe + 1] !== FREE; probe = (probe + 2) & lastSlot) {
      const homeSlot = ((slots[probe] as number) << 1) & lastSlot;
      if (((probe - homeSlot) & lastSlot) < ((probe - gap) & lastSlot)) continue;
      slots[gap] = slots[probe] as number;
      slots[gap + 1] = slots[probe + 1] as number;
      gap = probe;
    }
    slots[gap + 1] = FREE;
  }

  /** Shrinks lazily, because a map that was just emptied may soon be refilled. */
  private maybeShrink(): void {
    const { length } = this.slots;
    if (length <= 2 * MIN_SLOTS || 16 * this.count >= length || 8 * this.deletedSinceResize < length) return;
    this.resize(length / 2);
  }

  private resize(length: number): void {
    this.rehash(Number.POSITIVE_INFINITY);
    this.oldSlots = this.slots;
    this.rehashPosition = 0;
    this.slots = new Int32Array(length);
    this.deletedSinceResize = 0;
    if (this.oldSlots.length <= INCREMENTAL_REHASH_SLOTS) this.rehash(Number.POSITIVE_INFINITY);
  }

  /** Migrates the next `count` slots of the old table, and drops that table after the last one. */
  private rehash(count: number): void {
    const { oldSlots, slots, paths } = this;
    if (oldSlots === null) return;
    const end = Math.min(this.rehashPosition + 2 * count, oldSlots.length);
    for (let from = this.rehashPosition; from < end; from += 2) {
      const index = oldSlots[from + 1] as number;
      if (index === FREE || paths.get(index) === undefined) continue;
      let probe = ((oldSlots[from] as number) << 1) & (slots.length - 2);
      while (slots[probe + 1] !== FREE) probe = (probe + 2) & (slots.length - 2);
      slots[probe] = oldSlots[from] as number;
      slots[probe + 1] = index;
    }
    this.rehashPosition = end;
    if (end === oldSlots.length) this.oldSlots = null;
  }

  private compact(): void {
    this.rehash(Number.POSITIVE_INFINITY);
    const { slots, paths, valuesByIndex } = this;
    const newIndexes = new Int32Array(paths.length + 1);
    const livePaths = new ChunkedArray<string | undefined>(undefined);
    const liveValues = new ChunkedArray<V | undefined>(undefined);
    for (let index = 1; index < paths.length; index++) {
      newIndexes[index] = livePaths.length;
      if (paths.get(index) === undefined) continue;
      livePaths.push(paths.get(index));
      liveValues.push(valuesByIndex.get(index));
    }
    newIndexes[paths.length] = livePaths.length;
    for (let probe = 1; probe < slots.length; probe += 2) slots[probe] = newIndexes[slots[probe] as number] as number;
    for (const cursor of this.cursors) {
      cursor.nextIndex = newIndexes[cursor.nextIndex] as number;
      cursor.firstNewIndex = newIndexes[cursor.firstNewIndex] as number;
    }
    this.paths = livePaths;
    this.valuesByIndex = liveValues;
  }
}
