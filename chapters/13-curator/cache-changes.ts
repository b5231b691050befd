/**
 * What a loop over a cache has not heard yet.
 *
 * Invariant: the changes that a loop is told, applied one after the other, give what the cache has: a parent is added before
 * its children, and removed after them.
 */
import type { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';

export interface CachedNode {
  readonly data: Buffer | null;
  /** As it was when the data were read. What it says of the children and of the ACL may have changed since. */
  readonly stat: Stat;
}

export type CacheChange =
  | { readonly type: 'added'; readonly path: string; readonly node: CachedNode }
  | { readonly type: 'changed'; readonly path: string; readonly node: CachedNode; readonly before: CachedNode }
  | { readonly type: 'removed'; readonly path: string; readonly before: CachedNode }
  /** Once for each loop: all that was there when it began has been told. */
  | { readonly type: 'initialized' };

/** So many changes may always wait; more of them only as long as they are about as many nodes. */
const MIN_COMPACTION_THRESHOLD = 1000;

export class CacheChangeBuffer {
  private readonly nodes: ReadonlyMap<string, CachedNode>;
  private pending: CacheChange[];
  private compactionThreshold: number;
  private resolve: (() => void) | null = null;

  /** @param nodes what the cache has, parents first; it changes before `push` is called */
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

  /** To be called between two changes of the cache: forgets what a slow loop need not know any more. */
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

  /** Waits for `wake`. */
  waitForWake(): Promise<void> {
    return new Promise((resolve) => {
      this.resolve = resolve;
    });
  }
}

/** @returns changes with the same result, at most two for each node */
function coalesce(changes: readonly CacheChange[], nodes: ReadonlyMap<string, CachedNode>): CacheChange[] {
  const lastDelivered = new Map<string, CachedNode | null>();
  for (const change of changes) {
    if (change.type === 'initialized' || lastDelivered.has(change.path)) continue;
    lastDelivered.set(change.path, change.type === 'added' ? null : change.before);
  }
  const removed: CacheChange[] = [];
  const addedOrChanged: CacheChange[] = [];
  // In this order a path comes before all that lie below it.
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
