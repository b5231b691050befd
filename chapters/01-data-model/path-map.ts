/**
 * A map from paths to what belongs to them: nodes, changes under way, watches. It is used as a `Map` is, and keeps the
 * same order. A `Map` is slow at what a server does most. To create a node is to look for a path that is not there, and a
 * `Map` finds that out by looking at other keys, each somewhere else in memory. And where a key was deleted it leaves a
 * gap, which look-ups have to pass until the whole map is made anew: the path of a lock, or one that is watched again after
 * each event, has thousands of them behind it. Here the hashes lie side by side, a key is looked at only when all 32
 * bits of its hash are the same, and what was deleted leaves nothing behind where anybody looks.
 *
 * Keys and values stand in two lists. The table beside them is open: a hash names a slot, and when that is taken, the next
 * free one is used. A slot is two ints: the hash of a key, and its number in the lists.
 *
 * To make a large table anew takes longer than a client should wait. So the old one stays for a while, and with each change some
 * of its slots are moved. Nothing is ever written to it: a number in it whose key is gone, or has another number now, is not
 * taken for that key.
 *
 * Invariants: at least half of the slots are free; between the slot that a hash names and the one where it stands, none
 * is; at most half of each list, and a few places more, are gaps.
 */
import { reportMemoryGrowth } from '#01-data-model/memory/memory-growth.js';
import { pathHash } from '#01-data-model/node-path.js';

/** A map of changes under way is filled and emptied all the time: it should not grow and shrink with them. */
const MIN_SLOTS = 1024;
const MIN_GAPS = 1024;
/** So many slots of an old table are moved with each change: long before the next one is due, all of them are. */
const REHASH_BATCH_SLOTS = 64;
/** A small table is moved as a whole. */
const INCREMENTAL_REHASH_SLOTS = 0x1_0000;
/** No key has this number. */
const FREE = 0;
/** Roughly what an entry and its value take on the heap, without the path. */
const ENTRY_BYTES = 128;

/** Somebody goes through all entries, and has time: entries may come and go meanwhile. */
export interface Cursor {
  nextIndex: number;
}

export class PathMap<V extends object> {
  /** By number, from 1 on, in the order in which they came; undefined: a gap. */
  private paths: (string | undefined)[] = [undefined];
  private valuesByIndex: (V | undefined)[] = [undefined];
  private slots = new Int32Array(2 * MIN_SLOTS);
  /** The table before this one, and where in it those slots begin that are not moved yet. */
  private oldSlots: Int32Array | null = null;
  private rehashPosition = 0;
  private count = 0;
  private deletedSinceResize = 0;
  private readonly cursors = new Set<Cursor>();

  /** The last one that was found: several nodes that come, one after the other, mostly have one parent. */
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
    this.cachedValue = this.valuesByIndex[index];
    return this.cachedValue;
  }

  has(path: string): boolean {
    return this.get(path) !== undefined;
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
      this.valuesByIndex[index] = value;
      if (path === this.cachedPath) this.cachedValue = value;
    }
    if (this.oldSlots !== null) this.rehash(REHASH_BATCH_SLOTS);
    return this;
  }

  /** @returns false when there was none */
  delete(path: string): boolean {
    const slot = this.slotOf(path);
    const index = this.indexAt(slot, path);
    if (index === FREE) return false;
    this.paths[index] = undefined;
    this.valuesByIndex[index] = undefined;
    if (this.slots[slot + 1] !== FREE) this.freeSlot(slot);
    if (path === this.cachedPath) this.cachedValue = undefined;
    this.count--;
    this.deletedSinceResize++;
    if (this.paths.length > 2 * this.count + MIN_GAPS) this.compact();
    this.maybeShrink();
    if (this.oldSlots !== null) this.rehash(REHASH_BATCH_SLOTS);
    return true;
  }

  /** In the order in which the keys came. Entries may come and go meanwhile; those that come are at the end. */
  *[Symbol.iterator](): IterableIterator<[string, V]> {
    const cursor = this.openCursor();
    try {
      for (let value = this.next(cursor); value !== undefined; value = this.next(cursor)) {
        yield [this.paths[cursor.nextIndex - 1] as string, value];
      }
    } finally {
      this.closeCursor(cursor);
    }
  }

  /** The same for those who go through millions, at half the time for each: `next` until there are no more, then `closeCursor`. */
  openCursor(): Cursor {
    const cursor: Cursor = { nextIndex: 1 };
    this.cursors.add(cursor);
    return cursor;
  }

  /** @returns undefined when there are no more */
  next(cursor: Cursor): V | undefined {
    while (cursor.nextIndex < this.paths.length) {
      const value = this.valuesByIndex[cursor.nextIndex++];
      if (value !== undefined) return value;
    }
    return undefined;
  }

  closeCursor(cursor: Cursor): void {
    this.cursors.delete(cursor);
  }

  *values(): IterableIterator<V> {
    for (const [, value] of this) yield value;
  }

  /** @param slot what `slotOf` says */
  private indexAt(slot: number, path: string): number {
    const index = this.slots[slot + 1] as number;
    if (index !== FREE || this.oldSlots === null) return index;
    return this.oldSlots[this.slotOf(path, this.oldSlots) + 1] as number;
  }

  /** Where the slot of a path begins, or the free one that it would get. */
  private slotOf(path: string, slots: Int32Array = this.slots): number {
    const lastSlot = slots.length - 2;
    const hash = pathHash(path);
    let probe = (hash << 1) & lastSlot;
    for (let index = slots[probe + 1] as number; index !== FREE; index = slots[probe + 1] as number) {
      if (slots[probe] === hash && this.paths[index] === path) return probe;
      probe = (probe + 2) & lastSlot;
    }
    return probe;
  }

  /** Frees a slot. Those behind it, up to the next free one, may want to be nearer to the slot that their hash names. */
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

  /** Not at once: what is emptied may be filled again. */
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

  /** Moves the next slots of the old table, and forgets it after the last one. */
  private rehash(count: number): void {
    const { oldSlots, slots, paths } = this;
    if (oldSlots === null) return;
    const end = Math.min(this.rehashPosition + 2 * count, oldSlots.length);
    for (let from = this.rehashPosition; from < end; from += 2) {
      const index = oldSlots[from + 1] as number;
      if (index === FREE || paths[index] === undefined) continue;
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
    const livePaths: (string | undefined)[] = [undefined];
    const liveValues: (V | undefined)[] = [undefined];
    for (let index = 1; index <= paths.length; index++) {
      newIndexes[index] = livePaths.length;
      if (paths[index] === undefined) continue;
      livePaths.push(paths[index]);
      liveValues.push(valuesByIndex[index]);
    }
    for (let probe = 1; probe < slots.length; probe += 2) slots[probe] = newIndexes[slots[probe] as number] as number;
    for (const cursor of this.cursors) cursor.nextIndex = newIndexes[cursor.nextIndex] as number;
    this.paths = livePaths;
    this.valuesByIndex = liveValues;
  }
}
