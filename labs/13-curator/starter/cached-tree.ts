/**
 * A copy of a node and of all below it, that becomes equal to the tree of a server again and again.
 *
 * A watch says that something has happened to a path, and never what is there now. So what it names is marked, and what is
 * marked is read. After a break of the connection everything is marked, since nobody tells what has happened before.
 *
 * Events and answers come in the order in which the server has sent them, and each is taken in at once. So the copy never
 * goes back: it is what the server had when it sent the last of them, but for what is still marked.
 *
 * Invariants: a node is here only while its parent is, up to the root; each change that is seen is told once, and nothing else
 * is told; when nothing is marked, the copy is what the server has.
 *
 * @apache curator.CuratorCacheImpl
 */
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { CacheChange, CachedNode } from '#13-curator/cache-changes.js';

/** The server, as far as a copy needs it. `undefined` is no answer: nobody knows what is there, and it has to be read again. */
export interface TreeSource {
  /** @returns null when there is no such node, or none that may be read */
  readNode(path: string): Promise<CachedNode | null | undefined>;
  /**
   * @param node what `readNode` has just given
   * @returns the paths of its children
   */
  readChildren(path: string, node: CachedNode): Promise<readonly string[] | undefined>;
}

export class CachedTree {
  /** Parents come before their children. */
  readonly nodes = new Map<string, CachedNode>();
  private readonly root: string;
  private readonly source: TreeSource;
  private readonly emit: (change: CacheChange) => void;
  /** The paths below each node that has some. */
  private readonly childPaths = new Map<string, Set<string>>();
  /** What has to be read. */
  private readonly dirty = new Set<string>();
  /** Nodes that may have children that are not here. They are listed when the node is read next. */
  private readonly needsListing = new Set<string>();

  /** @param emit is called with each change, after it was made in `nodes` */
  constructor(root: string, source: TreeSource, emit: (change: CacheChange) => void) {
    this.root = root;
    this.source = source;
    this.emit = emit;
  }

  /** Whether something has to be read. */
  get hasDirtyPaths(): boolean {
    return this.dirty.size > 0;
  }

  /** Paths. */
  childrenOf(path: string): ReadonlySet<string> {
    return this.childPaths.get(path) ?? NO_CHILDREN;
  }

  /**
   * Takes in what is at a path now. `czxid` is the transaction that has created a node, so another one means another node,
   * whatever its name; `mzxid` is the one that has written its data last. A node whose parent is not here is left out: it will be
   * found when the parent is.
   * @lab 13.1
   */
  put(path: string, node: CachedNode): void {
    throw new Error('lab 13.1 is not written yet: CachedTree.put');
  }

  /**
   * Removes a node with all below it, if it is here, and tells of each in an order in which they can have been deleted.
   * @lab 13.2
   */
  remove(path: string): void {
    throw new Error('lab 13.2 is not written yet: CachedTree.remove');
  }

  /**
   * Takes an event in. What it names is marked, but for a node that is deleted: that is gone at once. `NodeChildrenChanged` says
   * that there may be other children, and comes from old servers only; the others tell of each child itself.
   *
   * `path` is null when there is a new connection. Then anything may have happened to any node that is here, and to the root, be
   * it here or not.
   * @lab 13.3
   */
  onEvent({ type, path }: WatchedEvent): void {
    throw new Error('lab 13.3 is not written yet: CachedTree.onEvent');
  }

  /**
   * Reads what is marked, all at once; a parent is asked for before what lies below it. What is marked while it reads is left for
   * the next time.
   * @returns when all that was marked is read, and all that was found below it
   * @lab 13.4
   */
  async refresh(): Promise<void> {
    throw new Error('lab 13.4 is not written yet: CachedTree.refresh');
  }

  /**
   * Reads one path, and takes in what is there. If the node is `needsListing`, its children are listed, and those that are not
   * here are read in the same way. A path for which there is no answer is marked again.
   * @lab 13.4
   */
  private async refreshPath(path: string): Promise<void> {
    throw new Error('lab 13.4 is not written yet: CachedTree.refreshPath');
  }

  /** Adds a node that is not here, without a word. It is `needsListing`. */
  private insert(path: string, node: CachedNode): void {
    this.nodes.set(path, node);
    this.needsListing.add(path);
    if (path === this.root) return;
    const siblings = this.childPaths.get(parentOf(path));
    if (siblings) siblings.add(path);
    else this.childPaths.set(parentOf(path), new Set([path]));
  }

  /** Takes out one that has nothing below it any more, without a word. */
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
