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
   * Applies the result of a read, and emits the change, if there is one. It compares zxids instead of data: a new
   * `mzxid` means that the node was written, and a new `czxid` that it was deleted and created again.
   *
   * @lab 13.1
   */
  put(path: string, node: CachedNode): void {
    // The node will be found again when its parent is listed.
    if (path !== this.root && !this.nodes.has(parentOf(path))) return;
    const before = this.nodes.get(path);
    if (before?.stat.czxid === node.stat.czxid) {
      if (before.stat.mzxid === node.stat.mzxid) return;
      this.nodes.set(path, node);
      this.emit({ type: 'changed', path, node, before });
      return;
    }
    // Zoowalk only: a recreated node is reported as removed, with the old node's descendants, and then as added.
    if (before) this.remove(path);
    this.insert(path, node);
    this.emit({ type: 'added', path, node });
  }

  /**
   * Removes a node and its descendants. Children go before their parent, as they did on the server.
   *
   * @lab 13.2
   */
  remove(path: string): void {
    const before = this.nodes.get(path);
    if (!before) return;
    for (const child of this.childrenOf(path)) this.remove(child);
    this.removeLeaf(path);
    this.emit({ type: 'removed', path, before });
  }

  /**
   * Handles a watch event. A deleted node leaves the cache immediately, and any other event marks its path dirty for
   * the next `refresh`.
   *
   * @lab 13.3
   */
  onEvent({ type, path }: WatchedEvent): void {
    if (path === null) {
      // There is a new connection, and any event may have been missed before it.
      for (const cachedPath of [this.root, ...this.nodes.keys()]) {
        this.dirty.add(cachedPath);
        this.needsListing.add(cachedPath);
      }
    } else if (type === 'NodeDeleted') {
      this.remove(path);
    } else {
      this.dirty.add(path);
      // Old servers have no recursive watches, and report a new child only through its parent.
      if (type === 'NodeChildrenChanged') this.needsListing.add(path);
    }
  }

  /**
   * Rereads the dirty paths, and any new nodes below them. The reads are pipelined, so the number of round trips
   * depends on the depth of the tree and not on its width. The caller runs one refresh at a time.
   *
   * @lab 13.4
   */
  async refresh(): Promise<void> {
    // Sorting puts parents first, so that a new node is never attached to a stale parent. Clearing before the reads
    // keeps the marks of events that arrive during them.
    const paths = [...this.dirty].sort();
    this.dirty.clear();
    await Promise.all(paths.map((path) => this.refreshPath(path)));
  }

  /**
   * Rereads one node and, if it may have uncached children, lists and reads those too. A request that gets no reply
   * says nothing about the node, so the path becomes dirty again and the cache keeps what it has.
   *
   * @lab 13.4
   */
  private async refreshPath(path: string): Promise<void> {
    const node = await this.source.readNode(path);
    if (node === undefined) this.dirty.add(path);
    else if (node === null) this.remove(path);
    else this.put(path, node);
    if (!node || !this.needsListing.has(path)) return;
    const children = await this.source.readChildren(path, node);
    if (children === undefined) {
      this.dirty.add(path);
      return;
    }
    this.needsListing.delete(path);
    // A cached child is kept current by its own events.
    await Promise.all(children.filter((child) => !this.nodes.has(child)).map((child) => this.refreshPath(child)));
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
