/** A `Set` of paths that stays fast however long they are, and knows how much memory they take. */
import { LongKeyMap } from '#01-data-model/memory/long-key-map.js';

export class PathSet implements Set<string> {
  sizeBytes = 0;
  private readonly paths = new LongKeyMap<string>();

  constructor(paths: Iterable<string> = []) {
    for (const path of paths) this.add(path);
  }

  get size(): number {
    return this.paths.size;
  }

  has(path: string): boolean {
    return this.paths.get(path) !== undefined;
  }

  add(path: string): this {
    const { size } = this.paths;
    this.paths.set(path, path);
    if (this.paths.size > size) this.sizeBytes += sizeBytesOf(path);
    return this;
  }

  delete(path: string): boolean {
    const wasPresent = this.paths.delete(path);
    if (wasPresent) this.sizeBytes -= sizeBytesOf(path);
    return wasPresent;
  }

  clear(): void {
    for (const path of this) this.delete(path);
  }

  values(): SetIterator<string> {
    return this.paths.values();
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
const sizeBytesOf = (path: string): number => (/[\u0100-\uffff]/.test(path) ? 2 * path.length : path.length);
