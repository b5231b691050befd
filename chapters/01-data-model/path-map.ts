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
import { noteMemoryGrowth } from '#01-data-model/memory/memory-growth.js';
import { pathHash } from '#01-data-model/node-path.js';

/** A map of changes under way is filled and emptied all the time: it should not grow and shrink with them. */
const FEWEST_SLOTS = 1024;
const FEWEST_GAPS = 1024;
/** So many slots of an old table are moved with each change: long before the next one is due, all of them are. */
const MOVED_AT_ONCE = 64;
/** A small table is moved as a whole. */
const LARGE_SLOTS = 0x1_0000;
/** No key has this number. */
const FREE = 0;
/** Roughly what an entry and its value take on the heap, without the path. */
const ENTRY_BYTES = 128;

/** Somebody goes through all entries, and has time: entries may come and go meanwhile. */
export interface Walk {
  nextNumber: number;
}

export class PathMap<V extends object> {
  /** By number, from 1 on, in the order in which they came; undefined: a gap. */
  private paths: (string | undefined)[] = [undefined];
  private valuesByNumber: (V | undefined)[] = [undefined];
  private slots = new Int32Array(2 * FEWEST_SLOTS);
  /** The table before this one, and where in it those slots begin that are not moved yet. */
  private oldSlots: Int32Array | null = null;
  private moveFrom = 0;
  private count = 0;
  private deletedSinceResize = 0;
  private readonly walks = new Set<Walk>();

  /** The last one that was found: several nodes that come, one after the other, mostly have one parent. */
  private foundPath = '';
  private foundValue: V | undefined;

  get size(): number {
    return this.count;
  }

  get(path: string): V | undefined {
    if (path === this.foundPath && this.foundValue !== undefined) return this.foundValue;
    const number = this.numberAt(this.slotOf(path), path);
    if (number === FREE) return undefined;
    this.foundPath = path;
    this.foundValue = this.valuesByNumber[number];
    return this.foundValue;
  }

  has(path: string): boolean {
    return this.get(path) !== undefined;
  }

  set(path: string, value: V): this {
    const slot = this.slotOf(path);
    const number = this.numberAt(slot, path);
    if (number === FREE) {
      this.slots[slot] = pathHash(path);
      this.slots[slot + 1] = this.paths.length;
      this.paths.push(path);
      this.valuesByNumber.push(value);
      this.count++;
      noteMemoryGrowth(ENTRY_BYTES + path.length);
      if (4 * this.count > this.slots.length) this.resize(2 * this.slots.length);
    } else {
      this.valuesByNumber[number] = value;
      if (path === this.foundPath) this.foundValue = value;
    }
    if (this.oldSlots !== null) this.moveSlots(MOVED_AT_ONCE);
    return this;
  }

  /** @returns false when there was none */
  delete(path: string): boolean {
    const slot = this.slotOf(path);
    const number = this.numberAt(slot, path);
    if (number === FREE) return false;
    this.paths[number] = undefined;
    this.valuesByNumber[number] = undefined;
    if (this.slots[slot + 1] !== FREE) this.free(slot);
    if (path === this.foundPath) this.foundValue = undefined;
    this.count--;
    this.deletedSinceResize++;
    if (this.paths.length > 2 * this.count + FEWEST_GAPS) this.closeGaps();
    this.shrinkIfWorthIt();
    if (this.oldSlots !== null) this.moveSlots(MOVED_AT_ONCE);
    return true;
  }

  /** In the order in which the keys came. Entries may come and go meanwhile; those that come are at the end. */
  *[Symbol.iterator](): IterableIterator<[string, V]> {
    const walk = this.beginWalk();
    try {
      for (let value = this.next(walk); value !== undefined; value = this.next(walk)) {
        yield [this.paths[walk.nextNumber - 1] as string, value];
      }
    } finally {
      this.endWalk(walk);
    }
  }

  /** The same for those who go through millions, at half the time for each: `next` until there are no more, then `endWalk`. */
  beginWalk(): Walk {
    const walk: Walk = { nextNumber: 1 };
    this.walks.add(walk);
    return walk;
  }

  /** @returns undefined when there are no more */
  next(walk: Walk): V | undefined {
    while (walk.nextNumber < this.paths.length) {
      const value = this.valuesByNumber[walk.nextNumber++];
      if (value !== undefined) return value;
    }
    return undefined;
  }

  endWalk(walk: Walk): void {
    this.walks.delete(walk);
  }

  *values(): IterableIterator<V> {
    for (const [, value] of this) yield value;
  }

  /** @param slot what `slotOf` says */
  private numberAt(slot: number, path: string): number {
    const number = this.slots[slot + 1] as number;
    if (number !== FREE || this.oldSlots === null) return number;
    return this.oldSlots[this.slotOf(path, this.oldSlots) + 1] as number;
  }

  /** Where the slot of a path begins, or the free one that it would get. */
  private slotOf(path: string, slots: Int32Array = this.slots): number {
    const lastSlot = slots.length - 2;
    const hash = pathHash(path);
    let at = (hash << 1) & lastSlot;
    for (let number = slots[at + 1] as number; number !== FREE; number = slots[at + 1] as number) {
      if (slots[at] === hash && this.paths[number] === path) return at;
      at = (at + 2) & lastSlot;
    }
    return at;
  }

  /** Frees a slot. Those behind it, up to the next free one, may want to be nearer to the slot that their hash names. */
  private free(slot: number): void {
    const { slots } = this;
    const lastSlot = slots.length - 2;
    let gap = slot;
    for (let at = (gap + 2) & lastSlot; slots[at + 1] !== FREE; at = (at + 2) & lastSlot) {
      const wanted = ((slots[at] as number) << 1) & lastSlot;
      if (((at - wanted) & lastSlot) < ((at - gap) & lastSlot)) continue;
      slots[gap] = slots[at] as number;
      slots[gap + 1] = slots[at + 1] as number;
      gap = at;
    }
    slots[gap + 1] = FREE;
  }

  /** Not at once: what is emptied may be filled again. */
  private shrinkIfWorthIt(): void {
    const { length } = this.slots;
    if (length <= 2 * FEWEST_SLOTS || 16 * this.count >= length || 8 * this.deletedSinceResize < length) return;
    this.resize(length / 2);
  }

  private resize(length: number): void {
    this.moveSlots(Number.POSITIVE_INFINITY);
    this.oldSlots = this.slots;
    this.moveFrom = 0;
    this.slots = new Int32Array(length);
    this.deletedSinceResize = 0;
    if (this.oldSlots.length <= LARGE_SLOTS) this.moveSlots(Number.POSITIVE_INFINITY);
  }

  /** Moves the next slots of the old table, and forgets it after the last one. */
  private moveSlots(count: number): void {
    const { oldSlots, slots, paths } = this;
    if (oldSlots === null) return;
    const end = Math.min(this.moveFrom + 2 * count, oldSlots.length);
    for (let from = this.moveFrom; from < end; from += 2) {
      const number = oldSlots[from + 1] as number;
      if (number === FREE || paths[number] === undefined) continue;
      let at = ((oldSlots[from] as number) << 1) & (slots.length - 2);
      while (slots[at + 1] !== FREE) at = (at + 2) & (slots.length - 2);
      slots[at] = oldSlots[from] as number;
      slots[at + 1] = number;
    }
    this.moveFrom = end;
    if (end === oldSlots.length) this.oldSlots = null;
  }

  private closeGaps(): void {
    this.moveSlots(Number.POSITIVE_INFINITY);
    const { slots, paths, valuesByNumber } = this;
    const moved = new Int32Array(paths.length + 1);
    const keptPaths: (string | undefined)[] = [undefined];
    const keptValues: (V | undefined)[] = [undefined];
    for (let number = 1; number <= paths.length; number++) {
      moved[number] = keptPaths.length;
      if (paths[number] === undefined) continue;
      keptPaths.push(paths[number]);
      keptValues.push(valuesByNumber[number]);
    }
    for (let at = 1; at < slots.length; at += 2) slots[at] = moved[slots[at] as number] as number;
    for (const walk of this.walks) walk.nextNumber = moved[walk.nextNumber] as number;
    this.paths = keptPaths;
    this.valuesByNumber = keptValues;
  }
}
