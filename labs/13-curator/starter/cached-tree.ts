/**
 * An eventually consistent in-memory copy of a subtree on the server.
 *
 * A watch event says that a path changed, but not what it contains. The path is therefore marked dirty, and dirty paths
 * are reread. After a reconnect every path is marked dirty, because the server does not report missed events.
 *
 * Events and replies arrive in the order in which the server sent them, and each is applied immediately. The copy
 * therefore never goes back in time: apart from dirty paths, it matches the server as of the last message received.
 *
 * Invariants:
 * - A node other than the root is cached only while its parent is.
 * - Each observed change is emitted exactly once, and nothing else is emitted.
 * - When no path is dirty, the copy matches the server.
 *
 * @apache curator.CuratorCacheImpl
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { CacheChange, CachedNode } from '#13-curator/cache/cache-changes.js';

/**
 * The server reads that the copy needs. `undefined` means that a read got no reply: the state is unknown, and the read
 * must be repeated.
 */
export interface TreeSource {
  /** @returns null if the node does not exist or the client is not allowed to read it */
  readNode(path: string): Promise<CachedNode | null | undefined>;
  /**
   * @param node the result of the preceding `readNode`
   * @returns the full paths of the node's children
   */
  readChildren(path: string, node: CachedNode): Promise<readonly string[] | undefined>;
}

export class CachedTree {
  /** The cached nodes by path, with parents before their children. */
  readonly nodes = new Map<string, CachedNode>();
  private readonly root: string;
  private readonly source: TreeSource;
  private readonly emit: (change: CacheChange) => void;
  /** The full paths of the cached children of each node that has any. */
  private readonly childPaths = new Map<string, Set<string>>();
  /** The paths that must be reread. */
  private readonly dirty = new Set<string>();
  /** The nodes that may have uncached children. Their children are listed the next time they are read. */
  private readonly needsListing = new Set<string>();

  /** @param emit called with each change, after it has been applied to `nodes` */
  constructor(root: string, source: TreeSource, emit: (change: CacheChange) => void) {
    this.root = root;
    this.source = source;
    this.emit = emit;
  }

  get hasDirtyPaths(): boolean {
    return this.dirty.size > 0;
  }

  /** The full paths of a node's cached children. */
  childrenOf(path: string): ReadonlySet<string> {
    return this.childPaths.get(path) ?? NO_CHILDREN;
  }

  /**
   * Applies the result of a read: `node` is the current state of `path`. The emitted changes must tell a subscriber
   * what happened: a write is a change even if the data is the same, and a node that was deleted and recreated is a
   * different node, with none of the old one's descendants. `stat.czxid` is the zxid that created a node, and
   * `stat.mzxid` the one that last wrote its data.
   *
   * A node other than the root is ignored if its parent is not cached.
   *
   * @lab 13.1
   */
  put(path: string, node: CachedNode): void {
    throw new Error('lab 13.1 is not written yet: CachedTree.put');
  }

  /**
   * Removes a node and all of its descendants, if it is cached. Emits a change for each, in an order in which the
   * server could have deleted them.
   *
   * @lab 13.2
   */
  remove(path: string): void {
    throw new Error('lab 13.2 is not written yet: CachedTree.remove');
  }

  /**
   * Handles a watch event, without reading anything. A deleted node leaves the cache immediately. Whatever else may
   * have changed must be found by the next `refresh`, which the caller starts only if `hasDirtyPaths` is true.
   *
   * `NodeCreated`, `NodeDataChanged` and `NodeDeleted` name the node itself. Old servers report a new child only with
   * `NodeChildrenChanged` on its parent. For an event of any other type, the node at `path` may have changed.
   *
   * `path` is null when there is a new connection, including the first. Any number of events may have been missed
   * before it, for any path in the subtree.
   *
   * @lab 13.3
   */
  onEvent({ type, path }: WatchedEvent): void {
    throw new Error('lab 13.3 is not written yet: CachedTree.onEvent');
  }

  /**
   * Brings the paths that are dirty now up to date. Events keep arriving meanwhile; the paths that they make dirty are
   * left for the next call, which never overlaps this one. The read of a dirty path is issued before those of its dirty
   * descendants, so that a new node is never attached to a stale parent.
   *
   * Two costs matter: the number of requests, and the number of sequential round trips, which may grow with the depth
   * of the tree but not with its width.
   * @returns a promise that resolves when the dirty paths, and all nodes discovered below them, have been read
   * @lab 13.4
   */
  async refresh(): Promise<void> {
    throw new Error('lab 13.4 is not written yet: CachedTree.refresh');
  }

  /**
   * Brings one path up to date, and caches any nodes below it that no event will announce. Any request may go
   * unanswered, even without a reconnect. That removes nothing from the cache, and a later `refresh` must make up for
   * it.
   *
   * @lab 13.4
   */
  private async refreshPath(path: string): Promise<void> {
    throw new Error('lab 13.4 is not written yet: CachedTree.refreshPath');
  }

  /** Adds an uncached node, and puts it in `needsListing`. Does not emit a change. */
  private insert(path: string, node: CachedNode): void {
    this.nodes.set(path, node);
    this.needsListing.add(path);
    if (path === this.root) return;
    const siblings = this.childPaths.get(parentOf(path));
    if (siblings) siblings.add(path);
    else this.childPaths.set(parentOf(path), new Set([path]));
  }

  /** Removes a node that has no cached children. Does not emit a change. */
  private removeLeaf(path: string): void {
    this.nodes.delete(path);
    this.needsListing.delete(path);
    const siblings = this.childPaths.get(parentOf(path));
    siblings?.delete(path);
    if (siblings?.size === 0) this.childPaths.delete(parentOf(path));
  }
}

const NO_CHILDREN: ReadonlySet<string> = new Set();

const parentOf = (path: string): string => path.slice(0, Math.max(1, path.lastIndexOf('/')));
