/**
 * A `Set` of paths that stays fast however long they are, and knows how much memory they take. V8 hashes a string of more
 * than 16,383 characters by its length alone, so in a plain `Set`, all such paths of one length collide.
 */
import { PathMap } from '#01-data-model/path-map.js';

const MAX_HASHED_CHARACTERS = 16_383;

export class PathSet implements Set<string> {
  sizeBytes = 0;
  /** A short path is its own key, and a long one has a token. */
  private readonly paths = new Map<string | object, string>();
  /** Created for the first long path, because even an empty `PathMap` takes 8 KiB. */
  private tokens: PathMap<object> | null = null;

  constructor(paths: Iterable<string> = []) {
    for (const path of paths) this.add(path);
  }

  get size(): number {
    return this.paths.size;
  }

  has(path: string): boolean {
    return this.paths.has(this.tokens?.get(path) ?? path);
  }

  add(path: string): this {
    if (this.has(path)) return this;
    if (path.length > MAX_HASHED_CHARACTERS) this.tokens = (this.tokens ?? new PathMap()).set(path, {});
    this.paths.set(this.tokens?.get(path) ?? path, path);
    this.sizeBytes += sizeBytesOf(path);
    return this;
  }

  delete(path: string): boolean {
    if (!this.paths.delete(this.tokens?.get(path) ?? path)) return false;
    this.tokens?.delete(path);
    this.sizeBytes -= sizeBytesOf(path);
    return true;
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
