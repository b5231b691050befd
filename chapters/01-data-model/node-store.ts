/**
 * The storage layer of the data tree: a single map from path to node. Each node links to its children, so neither
 * looking up a path nor listing children requires a search. Secondary indexes and counters cover everything else that
 * would need a full scan: each session's ephemeral nodes, container and TTL nodes, the total data size, and quota
 * usage.
 *
 * Invariants: every node except the root has a parent in the map and appears exactly once among that parent's children.
 * An ephemeral node is indexed under its own session and no other.
 *
 * @apache server.NodeHashMapImpl, server.DataTree
 */
import { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import { DataNode, newStat } from '#01-data-model/data-node.js';
import { TreeDigest } from '#01-data-model/digest/tree-digest.js';
import { PathSet } from '#01-data-model/memory/path-set.js';
import { NodeCompactor } from '#01-data-model/node-compactor.js';
import { PathMap } from '#01-data-model/path-map.js';
import { Quotas } from '#01-data-model/quota/quota.js';
import { type NodeKind, nodeKind } from '#01-data-model/znode/ephemeral-owner.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import { CONFIG_PATH, RESERVED_PATHS } from '#01-data-model/znode/reserved-paths.js';
import { AclCache, OPEN_UNSAFE_ACL_ID } from '#03-acl/acl-cache.js';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, NO_ZXID, type SessionId } from '#06-network-protocol/ids.js';
import { OPEN_ACL_UNSAFE, READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';

const NO_PATHS: ReadonlySet<string> = new Set();

/** Iterates over the nodes that existed when it was opened, except those that are deleted before it reaches them. */
export interface NodeCursor {
  /** @returns undefined after the last node */
  next(): DataNode | undefined;
  /** Whether a node of the tree was created after the cursor was opened. */
  isNew(node: DataNode): boolean;
  /** Whether `next` has already returned a node of the tree. */
  hasVisited(node: DataNode): boolean;
  /** Releases the cursor. Call this when the iteration finishes or is abandoned. */
  end(): void;
}

/** Notified before a node changes, so that a snapshot in progress can copy its state. */
export interface NodeObserver {
  /** A transaction is about to modify or delete the node, or to create or delete one of its children. */
  beforeChange(node: DataNode): void;
  beforeAclChange(node: DataNode, newAclId: number): void;
  /** A closeSession that has no list of paths is about to delete the node. */
  beforeUnlistedDelete?(node: DataNode, parent: DataNode): void;
}

export interface NodeStoreOptions {
  /** Whether TTL nodes are enabled (`extendedTypesEnabled`). */
  readonly extendedTypes: boolean;
  /** Whether the tree maintains a digest (`digest.enabled`). Defaults to true. */
  readonly digest?: boolean;
}

export class NodeStore {
  readonly acls = new AclCache();
  readonly quotas = new Quotas(this);
  /**
   * Null if digests are disabled. Code that modifies a node in the tree must mark it as changed, as `applyTxn` does.
   */
  readonly digest: TreeDigest | null;

  readonly observers: Set<NodeObserver> = new Set();

  /** Whether TTL nodes are enabled. */
  readonly hasExtendedTypes: boolean;
  /** The total length of all paths below the root. */
  pathCharacters = 0;

  private readonly nodes = new PathMap<DataNode>();
  private readonly compactor = new NodeCompactor(this.nodes);
  /** By the session's ID in decimal. A plain `Map` would keep a tombstone each time a session deletes its only node. */
  private readonly ephemeralsBySession = new PathMap<Set<string>>();
  /** The paths of container and TTL nodes, which the server deletes automatically. */
  private readonly selfDeleting = new PathSet();
  private dataSizeBytes = 0;

  /**
   * Creates an empty store. Load any snapshot with `restoreNode`, then call `createReservedNodes` to add the required
   * nodes.
   */
  constructor({ extendedTypes, digest = true }: NodeStoreOptions) {
    this.hasExtendedTypes = extendedTypes;
    this.digest = digest ? new TreeDigest() : null;
  }

  get(path: string): DataNode | undefined {
    return this.nodes.get(path);
  }

  /** @throws {KeeperException} NoNode */
  require(path: string): DataNode {
    const node = this.nodes.get(path);
    if (node === undefined) throw KeeperException.of(ErrorCode.NoNode);
    return node;
  }

  /**
   * All nodes with their paths in insertion order, so parents precede their children. The tree may change during the
   * iteration; new nodes are visited last.
   */
  *entries(): IterableIterator<[string, DataNode]> {
    for (const entry of this.nodes) if (entry[0] !== '') yield entry;
  }

  /** A faster alternative to `entries` for very large trees. */
  walk(): NodeCursor {
    const { nodes } = this;
    const walk = nodes.openCursor();
    // The root is stored under both '' and '/'. Skip the first entry.
    nodes.next(walk);
    return {
      next: () => nodes.next(walk, walk.firstNewIndex),
      isNew: ({ path }) => !nodes.predates(path, walk),
      hasVisited: ({ path }) => nodes.isBehind(path, walk),
      end: () => nodes.closeCursor(walk),
    };
  }

  /** The node's ACL. Null means the open ACL. */
  acl(node: DataNode): ACL[] | null {
    return this.acls.list(node.aclId);
  }

  /** The node's ACL as clients see it, with the open ACL spelled out. */
  effectiveAcl(node: DataNode): ACL[] {
    return this.acl(node) ?? [...OPEN_ACL_UNSAFE];
  }

  kind(owner: SessionId): NodeKind {
    return nodeKind(owner, this.hasExtendedTypes);
  }

  /** Counts the root twice, as Apache's servers do: once as "/" and once as "", the parent of "/x". */
  get nodeCount(): number {
    return this.nodes.size;
  }

  /** The total size of all paths and data. */
  get approximateDataSizeBytes(): number {
    return this.dataSizeBytes;
  }

  ephemerals(owner: SessionId): ReadonlySet<string> {
    return this.ephemeralsBySession.get(`${owner}`) ?? NO_PATHS;
  }

  /** Sessions that own at least one ephemeral node. */
  *ephemeralOwners(): IterableIterator<SessionId> {
    for (const [owner] of this.ephemeralsBySession) yield BigInt(owner) as SessionId;
  }

  get ephemeralCount(): number {
    let count = 0;
    for (const paths of this.ephemeralsBySession.values()) count += paths.size;
    return count;
  }

  /** The paths of all container and TTL nodes. */
  selfDeletingPaths(): IterableIterator<string> {
    return this.selfDeleting.values();
  }

  countDescendants(path: string): number {
    return this.nodes.get(path)?.descendantCount ?? 0;
  }

  /** Notifies the observers that the node at this path, if there is one, is about to change. */
  notifyBeforeChange(path: string): void {
    const node = this.nodes.get(path);
    if (node !== undefined) for (const observer of this.observers) observer.beforeChange(node);
  }

  notifyBeforeUnlistedDelete(path: string): void {
    const parent = this.require(parentPath(path));
    for (const observer of this.observers) observer.beforeUnlistedDelete?.(this.require(path), parent);
  }

  /** Invalidates a node's digest after its data or stat has changed. */
  markChanged(path: string): void {
    const node = this.nodes.get(path);
    if (node !== undefined) this.digest?.onNodeChanged(node);
  }

  /** Sets a node's digest to the value that was computed when the last transaction was prepared. */
  setPrecalculatedDigest(path: string, digest: number): void {
    const node = this.nodes.get(path);
    if (node !== undefined) this.digest?.setPrecalculated(node, digest);
  }

  /** Updates a quota stats node. This is not a transaction and does not affect the digest. */
  setQuotaUsage(path: string, data: Buffer): void {
    const node = this.nodes.get(path);
    if (node === undefined) return;
    if (this.observers.size > 0) this.notifyBeforeChange(path);
    this.dataSizeBytes += data.length - node.dataLength;
    this.compactor.beforeDataReplaced(node);
    node.data = data;
  }

  // ------------------------------------------------------------------------------- loading a snapshot

  /**
   * Inserts a node read from a snapshot. `/` is the root.
   * @throws {KeeperException} NoNode if its parent has not been restored yet; NodeExists if the path already exists
   */
  restoreNode(path: string, node: DataNode): void {
    if (this.nodes.has(path)) throw KeeperException.of(ErrorCode.NodeExists);
    // Apache's fuzzy snapshots can refer to an ACL that is missing from their table, and such a node denies all access.
    // Adding that ACL to the table keeps it so in the snapshots that are written from this tree.
    if (this.acls.has(node.aclId)) this.acls.addUsage(node.aclId);
    else node.aclId = this.acls.acquire(this.acls.list(node.aclId));
    if (path === '/') this.putRoot(node);
    else this.put(path, node, this.require(parentPath(path)));
  }

  /**
   * Creates any missing reserved nodes: all of them in a new tree, or some after loading a snapshot from an old
   * version.
   */
  createReservedNodes(): void {
    for (const path of RESERVED_PATHS) {
      if (this.nodes.has(path)) continue;
      const aclId = path === CONFIG_PATH ? this.acls.acquire([...READ_ACL_UNSAFE]) : OPEN_UNSAFE_ACL_ID;
      const node = new DataNode(Buffer.alloc(0), aclId, newStat(NO_ZXID, 0, NO_SESSION));
      // Apache sets this node's ACL once with version -1, and clients can see that.
      if (path === CONFIG_PATH) node.aversion = -1;
      if (path === '/') this.putRoot(node);
      else this.put(path, node, this.require(parentPath(path)));
    }
  }

  // ---------------------------------------------------------------------------- mutations for subclasses

  /** Adds a new node to the map, to its parent's children, and to all indexes and counters. */
  protected insert(path: string, node: DataNode, parent: DataNode): void {
    this.put(path, node, parent);
    this.quotas.nodeCreated(path, node.dataLength);
  }

  /**
   * Removes a node and its subtree. Only replay deletes a node that has children: the snapshot contains a later node
   * with the same path, and subsequent transactions recreate it and its children.
   */
  protected remove(path: string, node: DataNode, parent: DataNode): void {
    parent.removeChild(node);
    this.drop(path, node);
    if (node.childCount > 0) this.dropDescendants(path, node);
  }

  protected replaceData(path: string, node: DataNode, data: Buffer | null): void {
    const bytesDiff = (data?.length ?? 0) - node.dataLength;
    this.dataSizeBytes += bytesDiff;
    this.compactor.beforeDataReplaced(node);
    node.data = data;
    this.quotas.dataChanged(path, bytesDiff);
  }

  protected replaceAcl(node: DataNode, acl: ACL[] | null): void {
    const aclId = this.acls.acquire(acl);
    for (const observer of this.observers) observer.beforeAclChange(node, aclId);
    this.acls.release(node.aclId);
    node.aclId = aclId;
  }

  // ----------------------------------------------------------------------------------------- helpers

  private putRoot(root: DataNode): void {
    this.nodes.set('', root);
    this.nodes.set('/', root);
    root.path = '/';
    this.digest?.onNodeAdded(root);
    this.dataSizeBytes += sizeBytesOf(root);
  }

  private put(path: string, node: DataNode, parent: DataNode): void {
    invariant('node-inserted-once', node.path === '');
    node.path = path;
    this.pathCharacters += path.length;
    parent.addChild(node);
    this.nodes.set(path, node);
    this.digest?.onNodeAdded(node);
    this.dataSizeBytes += sizeBytesOf(node);
    if (node.ephemeralOwner !== NO_SESSION) this.index(path, node.ephemeralOwner);
  }

  private index(path: string, owner: SessionId): void {
    const kind = this.kind(owner);
    if (kind === 'container' || kind === 'ttl') this.selfDeleting.add(path);
    if (kind !== 'ephemeral') return;
    const paths = this.ephemeralsBySession.get(`${owner}`);
    if (paths) paths.add(path);
    else this.ephemeralsBySession.set(`${owner}`, new PathSet([path]));
  }

  private unindex(path: string, owner: SessionId): void {
    if (owner === NO_SESSION) return;
    this.selfDeleting.delete(path);
    const paths = this.ephemeralsBySession.get(`${owner}`);
    if (paths?.delete(path) && paths.size === 0) this.ephemeralsBySession.delete(`${owner}`);
  }

  private drop(path: string, node: DataNode): void {
    this.nodes.delete(path);
    this.pathCharacters -= path.length;
    this.compactor.onNodeRemoved(node);
    this.digest?.onNodeRemoved(node);
    this.dataSizeBytes -= sizeBytesOf(node);
    this.unindex(path, node.ephemeralOwner);
    this.quotas.nodeDeleted(path, node.dataLength);
    this.acls.release(node.aclId);
  }

  private dropDescendants(deletedPath: string, deleted: DataNode): void {
    const stack: [string, DataNode][] = [[deletedPath, deleted]];
    for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
      const [parent, { children }] = next;
      for (const name of children) {
        const path = `${parent}/${name}`;
        const child = this.require(path);
        this.drop(path, child);
        stack.push([path, child]);
      }
    }
  }
}

const sizeBytesOf = (node: DataNode): number => node.path.length + node.dataLength;
