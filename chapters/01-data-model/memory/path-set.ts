/**
 * A `Set` of paths that stays fast however long they are, and knows how much memory they take. V8 hashes a string of more
 * than 16,383 characters by its length alone, so in a plain `Set`, all such paths of one length collide.
 */
import { PathMap } from '#01-data-model/path-map.js';

const MAX_HASHED_CHARACTERS = 16_383;

type Token = { readonly path: string };

export class PathSet implements Set<string> {
  sizeBytes = 0;
  /** Whether something else keeps the same string in memory, so that it does not count here. */
  isShared: (path: string) => boolean = () => false;
  /** What each path counts for. A short path is its own key, and a long one has a token. */
  private readonly sizes = new Map<string | Token, number>();
  /** Created for the first long path, because even an empty `PathMap` takes 8 KiB. */
  private tokens: PathMap<Token> | null = null;

  constructor(paths: Iterable<string> = []) {
    for (const path of paths) this.add(path);
  }

  get size(): number {
    return this.sizes.size;
  }

  has(path: string): boolean {
    return this.sizes.has(this.tokens?.get(path) ?? path);
  }

  add(path: string): this {
    if (this.has(path)) return this;
    if (path.length > MAX_HASHED_CHARACTERS) this.tokens = (this.tokens ?? new PathMap<Token>()).set(path, { path });
    const bytes = this.isShared(path) ? 0 : sizeBytesOf(path);
    this.sizes.set(this.tokens?.get(path) ?? path, bytes);
    this.sizeBytes += bytes;
    return this;
  }

  delete(path: string): boolean {
    const key = this.tokens?.get(path) ?? path;
    this.tokens?.delete(path);
    this.sizeBytes -= this.sizes.get(key) ?? 0;
    return this.sizes.delete(key);
  }

  clear(): void {
    for (const path of this) this.delete(path);
  }

  *values(): SetIterator<string> {
    for (const key of this.sizes.keys()) yield typeof key === 'string' ? key : key.path;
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
