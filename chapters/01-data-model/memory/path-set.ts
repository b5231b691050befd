/**
 * A `Set` of paths that stays fast whichever paths a client chooses. A plain one does not: V8 hashes a string of more than
 * 16,383 characters by its length alone, and a large set keeps a tombstone each time the same path is deleted.
 */
import { PathMap } from '#01-data-model/path-map.js';

/** Even an empty `PathMap` takes 8 KiB, so a set uses a plain `Map` until it passes one of these. */
const MAX_PLAIN_SIZE = 512;
const MAX_PLAIN_CHARACTERS = 16_383;
/** Longer strings can leave a third of each page of the heap unused. */
const MAX_PACKED_BYTES = 0x1000;

const UNCOUNTED = {};
const COUNTED = {};

export class PathSet implements Set<string> {
  /** The memory of the paths that were passed to `countBytes`. */
  sizeBytes = 0;
  private paths: Map<string, object> | PathMap<object> = new Map();

  constructor(paths: Iterable<string> = []) {
    for (const path of paths) this.add(path);
  }

  get size(): number {
    return this.paths.size;
  }

  has(path: string): boolean {
    return this.paths.has(path);
  }

  /** Unlike with a `Set`, an iteration that is in progress may miss this and later changes. */
  add(path: string): this {
    if (this.paths instanceof Map && (this.size >= MAX_PLAIN_SIZE || path.length > MAX_PLAIN_CHARACTERS))
      this.paths = [...this.paths].reduce((map, entry) => map.set(...entry), new PathMap<object>());
    if (!this.has(path)) this.paths.set(path, UNCOUNTED);
    return this;
  }

  /** Adds a member's memory to `sizeBytes` until it is deleted. */
  countBytes(path: string): void {
    if (this.paths.get(path) !== UNCOUNTED) return;
    this.paths.set(path, COUNTED);
    this.sizeBytes += sizeBytesOf(path);
  }

  delete(path: string): boolean {
    if (this.paths.get(path) === COUNTED) this.sizeBytes -= sizeBytesOf(path);
    return this.paths.delete(path);
  }

  clear(): void {
    for (const path of this) this.delete(path);
  }

  *values(): SetIterator<string> {
    for (const [path] of this.paths) yield path;
  }

  keys(): SetIterator<string> {
    return this.values();
  }

  [Symbol.iterator](): SetIterator<string> {
    return this.values();
  }

  *entries(): SetIterator<[string, string]> {
    for (const path of this) yield [path, path];
  }

  forEach(visit: (path: string, key: string, set: Set<string>) => void, receiver?: unknown): void {
    for (const path of this) visit.call(receiver, path, path, this);
  }

  get [Symbol.toStringTag](): string {
    return 'PathSet';
  }
}

/** V8 stores a string in one byte per character if all of them fit. */
function sizeBytesOf(path: string): number {
  const lengthBytes = /[\u0100-\uffff]/.test(path) ? 2 * path.length : path.length;
  return lengthBytes > MAX_PACKED_BYTES ? 1.5 * lengthBytes : lengthBytes;
}
