/**
 * A list that is derived from a cache, such as the members of a group or the instances of a service. It is recomputed
 * after each batch of changes, so an entry whose node is replaced atomically does not leave and rejoin.
 */
import type { Log } from '#00-introduction/world.js';
import type { TreeCache } from '#13-curator/tree-cache.js';
import { Emitter } from '#runtime/emitter.js';

/** The events of a group or a service's list, with the arguments of their listeners. The list is already up to date. */
export interface ListEvents<Item> {
  added: [item: Item];
  changed: [item: Item, before: Item];
  removed: [item: Item];
  /** The list has changed. Emitted once after the `removed`, `added` and `changed` events of a batch. */
  change: [items: readonly Item[]];
  /** The list has stopped updating because of an error, such as the end of the last session. `close` follows. */
  error: [error: Error];
  /** The list has stopped updating, and reading it throws. */
  close: [];
}

interface ListSource<Item> {
  list(): Item[];
  /** Compares two items with the same ID. */
  isSame(a: Item, b: Item): boolean;
}

/** The base class of `GroupMember` and `ServiceCache`. */
export class CachedList<Item extends { readonly id: string }> extends Emitter<ListEvents<Item>> {
  /** @internal */
  protected readonly cache: TreeCache;
  /** Sorted by ID, so that all processes have the same list. */
  private list: readonly Item[] = [];
  private readonly source: ListSource<Item>;

  /** @internal */
  constructor(cache: TreeCache, source: ListSource<Item>, log: Log) {
    super(log);
    this.cache = cache;
    this.source = source;
    this.recompute();
    cache.on('refreshed', () => this.recompute());
    cache.on('error', (error) => this.emit('error', error));
    cache.on('close', () => this.emit('close'));
  }

  /** @internal */
  protected get items(): readonly Item[] {
    this.cache.throwIfStopped();
    return this.list;
  }

  /** @internal */
  protected recompute(): void {
    if (this.cache.isStopped) return;
    const before = new Map(this.list.map((item) => [item.id, item]));
    const after = new Map(this.source.list().map((item) => [item.id, item]));
    const items = [...after.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
    this.list = items;
    const removed = [...before.values()].filter(({ id }) => !after.has(id));
    const updated = items.filter((item) => {
      const old = before.get(item.id);
      return !old || (old !== item && !this.source.isSame(old, item));
    });
    for (const item of removed) this.emit('removed', item);
    for (const item of updated) {
      const old = before.get(item.id);
      if (old) this.emit('changed', item, old);
      else this.emit('added', item);
    }
    if (removed.length + updated.length > 0) this.emit('change', items);
  }
}
