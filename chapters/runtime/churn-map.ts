/**
 * A `Map` for large, short-lived entries, such as connections.
 *
 * When V8 rehashes a `Map`, the discarded table keeps its entries and points to its successor. Once one table is in the
 * old generation, that chain keeps every later entry alive until the next full garbage collection, and each minor
 * collection has to copy them. Starting over with a new `Map` now and then cuts the chain.
 */

const MIN_DELETES_PER_COPY = 32;

export class ChurnMap<K, V> {
  private map = new Map<K, V>();
  private deletesSinceCopy = 0;

  get size(): number {
    return this.map.size;
  }

  /** A copy, in insertion order. */
  keys(): K[] {
    return [...this.map.keys()];
  }

  get(key: K): V | undefined {
    return this.map.get(key);
  }

  set(key: K, value: V): void {
    this.map.set(key, value);
  }

  /** Takes amortized constant time. @returns false if the key was not in the map */
  delete(key: K): boolean {
    if (!this.map.delete(key)) return false;
    if (++this.deletesSinceCopy > MIN_DELETES_PER_COPY + this.map.size) {
      this.map = new Map(this.map);
      this.deletesSinceCopy = 0;
    }
    return true;
  }
}
