/**
 * A map for keys that clients choose. V8 hashes a string of more than 16,383 characters by its length alone, so in a `Map`,
 * all such keys of one length collide, and filling it takes quadratic time. Here a token stands in for each long key.
 */
import { PathMap } from '#01-data-model/path-map.js';

const MAX_HASHED_CHARACTERS = 16_383;

export class LongKeyMap<V> {
  private readonly entries = new Map<string | object, V>();
  /** Created for the first long key, because even an empty `PathMap` takes 8 KiB. */
  private tokens: PathMap<object> | null = null;

  get size(): number {
    return this.entries.size;
  }

  get(key: string): V | undefined {
    return this.entries.get(this.tokenOf(key));
  }

  set(key: string, value: V): void {
    if (key.length > MAX_HASHED_CHARACTERS) {
      this.tokens ??= new PathMap();
      if (!this.tokens.has(key)) this.tokens.set(key, {});
    }
    this.entries.set(this.tokenOf(key), value);
  }

  delete(key: string): boolean {
    const wasPresent = this.entries.delete(this.tokenOf(key));
    this.tokens?.delete(key);
    return wasPresent;
  }

  /** In insertion order. */
  values(): MapIterator<V> {
    return this.entries.values();
  }

  private tokenOf(key: string): string | object {
    return this.tokens?.get(key) ?? key;
  }
}
