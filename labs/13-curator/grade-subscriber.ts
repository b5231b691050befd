/** A subscriber that applies each emitted change and detects those that are inconsistent with earlier ones. */
import type { CacheChange, CachedNode } from '#13-curator/cache/cache-changes.js';

export class Subscriber {
  /** The changes received, such as `added /payout/w1`, each followed by its problem if it has one. */
  readonly received: string[] = [];
  readonly problems: string[] = [];
  private readonly root: string;
  private readonly allowsReadding: boolean;
  private readonly nodes = new Map<string, CachedNode>();
  /** Every node seen so far, identified by its path and czxid. */
  private readonly seen = new Set<string>();

  /**
   * @param allowsReadding An old server can miss the deletion of a node whose one-shot watches have fired. The children
   * of its successor are then cached too early, and are removed and added again.
   */
  constructor(root: string, { allowsReadding } = { allowsReadding: false }) {
    this.root = root;
    this.allowsReadding = allowsReadding;
  }

  /** @param copy the cache's contents, if they can be inspected at the moment of the emit */
  apply(change: CacheChange, copy?: ReadonlyMap<string, CachedNode>): void {
    if (change.type === 'initialized') return;
    const { type, path } = change;
    const description = `${type} ${path}`;
    const problem =
      this.findProblem(change) ??
      (copy && isEmittedEarly(change, copy) ? 'but it was emitted before nodes was updated' : null);
    this.received.push(problem === null ? description : `${description}: ${problem}`);
    if (problem !== null) this.problems.push(`${description}: ${problem}`);
    if (type === 'removed') this.nodes.delete(path);
    else {
      this.nodes.set(path, change.node);
      this.seen.add(identityOf(path, change.node));
    }
  }

  /** The contents that result from the changes received. */
  copy(): [string, CachedNode][] {
    return [...this.nodes];
  }

  private findProblem(change: Exclude<CacheChange, { type: 'initialized' }>): string | null {
    const { type, path } = change;
    const cached = this.nodes.get(path);
    if (cached && type !== 'added' && !isSameState(change.before, cached))
      return 'but its `before` is not the state that was cached';
    if (type === 'removed') {
      if (!cached) return 'but it was not cached';
      const child = [...this.nodes.keys()].find((other) => other !== path && parentOf(other) === path);
      return child === undefined ? null : `but its child ${child} is still cached`;
    }
    if (path !== this.root && !this.nodes.has(parentOf(path))) return 'but its parent is not cached';
    if (type === 'added') {
      if (cached) return 'but it was already cached';
      const isReadded = !this.allowsReadding && this.seen.has(identityOf(path, change.node));
      return isReadded ? 'but the same node was already added and removed' : null;
    }
    if (!cached) return 'but it was not cached';
    if (cached.stat.czxid !== change.node.stat.czxid) return 'but it is a different node with a later czxid';
    return cached.stat.mzxid < change.node.stat.mzxid ? null : 'but its mzxid has not increased';
  }
}

export const parentOf = (path: string): string => path.slice(0, Math.max(1, path.lastIndexOf('/')));

export const isSameState = ({ stat: one }: CachedNode, { stat: other }: CachedNode): boolean =>
  one.czxid === other.czxid && one.mzxid === other.mzxid;

const identityOf = (path: string, { stat }: CachedNode): string => `${path} ${stat.czxid}`;

const isEmittedEarly = (
  change: Exclude<CacheChange, { type: 'initialized' }>,
  copy: ReadonlyMap<string, CachedNode>,
): boolean => copy.get(change.path) !== (change.type === 'removed' ? undefined : change.node);
