/** A subscriber that applies each emitted change and detects those that are inconsistent with earlier ones. */
import type { CacheChange, CachedNode } from '#13-curator/cache-changes.js';

export class Follower {
  /** The changes received, such as `added /payout/w1`, each followed by its problem if it has one. */
  readonly told: string[] = [];
  readonly problems: string[] = [];
  private readonly root: string;
  private readonly nodes = new Map<string, CachedNode>();
  /** Every node seen so far, identified by its path and czxid. */
  private readonly seen = new Set<string>();

  constructor(root: string) {
    this.root = root;
  }

  /** @param copy the cache's contents, if they can be inspected at the moment of the emit */
  take(change: CacheChange, copy?: ReadonlyMap<string, CachedNode>): void {
    if (change.type === 'initialized') return;
    const { type, path } = change;
    const what = `${type} ${path}`;
    const problem =
      this.problemOf(change) ?? (copy && isLate(change, copy) ? 'but it was emitted before nodes was updated' : null);
    this.told.push(problem === null ? what : `${what}: ${problem}`);
    if (problem !== null) this.problems.push(`${what}: ${problem}`);
    if (type === 'removed') this.nodes.delete(path);
    else {
      this.nodes.set(path, change.node);
      this.seen.add(nameOf(path, change.node));
    }
  }

  /** The contents that result from the changes received. */
  copy(): [string, CachedNode][] {
    return [...this.nodes];
  }

  private problemOf(change: Exclude<CacheChange, { type: 'initialized' }>): string | null {
    const { type, path } = change;
    const known = this.nodes.get(path);
    if (type === 'removed') {
      if (!known) return 'but it was not cached';
      const child = [...this.nodes.keys()].find((other) => other.startsWith(`${path}/`));
      return child === undefined ? null : `but its descendant ${child} is still cached`;
    }
    if (path !== this.root && !this.nodes.has(path.slice(0, path.lastIndexOf('/'))))
      return 'but its parent is not cached';
    if (type === 'added') {
      if (known) return 'but it was already cached';
      return this.seen.has(nameOf(path, change.node)) ? 'but the same node was already added and removed' : null;
    }
    if (!known) return 'but it was not cached';
    if (known.stat.czxid !== change.node.stat.czxid) return 'but it is a different node with a later czxid';
    return known.stat.mzxid < change.node.stat.mzxid ? null : 'but its mzxid has not increased';
  }
}

const nameOf = (path: string, { stat }: CachedNode): string => `${path} ${stat.czxid}`;

const isLate = (
  change: Exclude<CacheChange, { type: 'initialized' }>,
  copy: ReadonlyMap<string, CachedNode>,
): boolean => copy.get(change.path) !== (change.type === 'removed' ? undefined : change.node);
