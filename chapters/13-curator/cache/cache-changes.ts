/**
 * The change events of a cache, and the buffer that holds them until a subscriber consumes them.
 *
 * Invariant: applying a subscriber's changes in order reproduces the cache's contents. A parent is added before its
 * children and removed after them.
 */
import type { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';

/** A node in a cache. */
export interface CachedNode {
  readonly data: Buffer | null;
  /** The `Stat` from when the data was read. Its fields about children and the ACL may be stale. */
  readonly stat: Stat;
}

/** An event from `TreeCache.changes`. `node` is the node's new state, and `before` is its previous one. */
export type CacheChange =
  | { readonly type: 'added'; readonly path: string; readonly node: CachedNode }
  | { readonly type: 'changed'; readonly path: string; readonly node: CachedNode; readonly before: CachedNode }
  | { readonly type: 'removed'; readonly path: string; readonly before: CachedNode }
  /** Sent once per subscriber, after an `added` for every node that was cached when it subscribed. */
  | { readonly type: 'initialized' };

/** The events of `TreeCache.on`, with the arguments of their listeners. They report only changes after `openCache`. */
export interface CacheEvents {
  /** A node was added, changed or removed. The cache already reflects the change. */
  change: [change: Exclude<CacheChange, { type: 'initialized' }>];
  added: [change: Extract<CacheChange, { type: 'added' }>];
  changed: [change: Extract<CacheChange, { type: 'changed' }>];
  removed: [change: Extract<CacheChange, { type: 'removed' }>];
  /** The cache has applied a batch of changes. Use it to recompute state that depends on many nodes. */
  refreshed: [];
  /** The cache has stopped because of an error. `close` follows. */
  error: [error: Error];
  /** The cache has stopped updating. */
  close: [];
}

/** The buffer can always hold this many changes. Beyond that, it stays proportional to the number of changed nodes. */
const MIN_COMPACTION_THRESHOLD = 1000;

export class CacheChangeBuffer {
  private readonly nodes: ReadonlyMap<string, CachedNode>;
  private pending: CacheChange[];
  private compactionThreshold: number;
  private resolve: (() => void) | null = null;

  /** @param nodes the cache's live contents, parents first; each change is applied there before `push` is called */
  constructor(nodes: ReadonlyMap<string, CachedNode>) {
    this.nodes = nodes;
    this.pending = Array.from(nodes, ([path, node]) => ({ type: 'added', path, node }));
    this.pending.push({ type: 'initialized' });
    this.compactionThreshold = 2 * this.pending.length + MIN_COMPACTION_THRESHOLD;
  }

  push(change: CacheChange): void {
    this.pending.push(change);
    this.wake();
  }

  /** Coalesces a slow subscriber's backlog. Must not be called in the middle of a cache update. */
  compact(): void {
    if (this.pending.length <= this.compactionThreshold) return;
    this.pending = coalesce(this.pending, this.nodes);
    this.compactionThreshold = 2 * this.pending.length + MIN_COMPACTION_THRESHOLD;
  }

  drain(): CacheChange[] {
    const changes = this.pending;
    this.pending = [];
    return changes;
  }

  wake(): void {
    this.resolve?.();
    this.resolve = null;
  }

  /** Resolves on the next call to `wake`. */
  waitForWake(): Promise<void> {
    return new Promise((resolve) => {
      this.resolve = resolve;
    });
  }
}

/** @returns changes with the same net effect, at most two per node */
function coalesce(changes: readonly CacheChange[], nodes: ReadonlyMap<string, CachedNode>): CacheChange[] {
  const lastDelivered = new Map<string, CachedNode | null>();
  for (const change of changes) {
    if (change.type === 'initialized' || lastDelivered.has(change.path)) continue;
    lastDelivered.set(change.path, change.type === 'added' ? null : change.before);
  }
  const removed: CacheChange[] = [];
  const addedOrChanged: CacheChange[] = [];
  // Lexicographic order puts every path before its descendants.
  for (const path of [...lastDelivered.keys()].sort()) {
    const before = lastDelivered.get(path);
    const node = nodes.get(path);
    const isSameNode = before?.stat.czxid === node?.stat.czxid;
    if (before && !isSameNode) removed.push({ type: 'removed', path, before });
    if (node && !(before && isSameNode)) addedOrChanged.push({ type: 'added', path, node });
    else if (node && before && node !== before) addedOrChanged.push({ type: 'changed', path, node, before });
  }
  const initialized = changes.filter(({ type }) => type === 'initialized');
  return [...removed.reverse(), ...addedOrChanged, ...initialized];
}
