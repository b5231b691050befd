/**
 * The data tree, which is ZooKeeper's replicated state machine. Every server holds the whole tree of znodes in memory,
 * and changes it by applying transactions in the order of their IDs, the zxids. A write has already been validated when
 * it gets here, so the methods below check no permissions or versions. They have two properties:
 *
 * - They are deterministic. Every value (zxid, time, versions) comes from the transaction, so servers that apply the
 *   same transactions have the same tree.
 * - They are idempotent. Recovery loads a snapshot and replays the log over it, but the snapshot is fuzzy: it was
 *   written while the tree kept changing, so it may already contain some of those transactions. Replay brings the older
 *   nodes up to date, and anything newer that it overwrites is restored by a later transaction. It ignores the NoNode
 *   and NodeExists errors along the way.
 *
 * A node's metadata is its stat, in which `czxid` is the zxid of its creation, `mzxid` that of the last change to its
 * data, and `pzxid` that of the last change to its list of children. A node is persistent, ephemeral (deleted with its
 * session), or a container or TTL node (deleted once it is unused).
 *
 * The base class `NodeStore` maps paths to nodes, and sessions to their ephemeral nodes. Nodes share their access
 * control lists (ACLs) through a cache, and hold only an ID.
 *
 * @apache server.DataTree
 */
import type { Buffer } from 'node:buffer';
import { DataNode } from '#01-data-model/data-node.js';
import { PathSet } from '#01-data-model/memory/path-set.js';
import { NodeStore, type NodeStoreOptions } from '#01-data-model/node-store.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { ACL, Stat, StatPersisted } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';

/** Notified of each change after it has been applied. */
export interface TreeListener {
  nodeCreated(path: string, zxid: Zxid, acl: ACL[] | null, parentAcl: ACL[] | null): void;
  nodeDeleted(path: string, zxid: Zxid, acl: ACL[] | null, parentAcl: ACL[] | null): void;
  dataChanged(path: string, zxid: Zxid, acl: ACL[] | null): void;
}

export class DataTree extends NodeStore {
  /** The zxid of the last transaction that was applied. */
  lastProcessedZxid: Zxid = NO_ZXID;
  /** Notified of subsequent changes. Null while the tree is being loaded. */
  listener: TreeListener | null = null;

  /** Creates the initial tree of a server that has no data yet. */
  static fresh(options: NodeStoreOptions): DataTree {
    const tree = new DataTree(options);
    tree.createReservedNodes();
    return tree;
  }

  /**
   * Returns the stat that clients see for a node. Most of its fields are stored as they are, but `cversion` and
   * `ephemeralOwner` mean something else to a client than they do in the tree.
   *
   * @apache server.DataNode#copyStat
   * @lab 01.1
   */
  stat(node: DataNode): Stat {
    const numChildren = node.childCount;
    return {
      czxid: node.czxid,
      mzxid: node.mzxid,
      ctime: node.ctime,
      mtime: node.mtime,
      version: node.version,
      // The node counts only the creates of children. Clients see creates + deletes, and deletes = creates - children.
      cversion: (2 * node.cversion - numChildren) | 0,
      aversion: node.aversion,
      // Container and TTL nodes keep a marker in this field, which is not a session ID.
      ephemeralOwner: this.kind(node.ephemeralOwner) === 'ephemeral' ? node.ephemeralOwner : NO_SESSION,
      dataLength: node.dataLength,
      numChildren,
      pzxid: node.pzxid,
    };
  }

  /**
   * Creates a node, and records the new child in its parent's `cversion` and `pzxid`.
   * @param stat the new node's stat, whose `czxid` is the zxid of the transaction
   * @param parentCVersion the parent's new cversion. Unlike an increment, an absolute value is safe to replay.
   * @throws {KeeperException} NoNode if the parent does not exist; NodeExists if the node does
   * @apache server.DataTree#createNode
   * @lab 01.2
   */
  createNode(
    path: string,
    data: Buffer | null,
    acl: ACL[] | null,
    stat: StatPersisted,
    parentCVersion: number,
  ): DataNode {
    const parent = this.require(parentPath(path));
    // The parent comes first, because a fuzzy snapshot can contain the node and still have the parent's old stat.
    // (Apache's method throws first, and its caller repairs the parent.)
    this.updateParentOnCreate(parent, parentCVersion, stat.czxid);
    const existing = this.get(path);
    if (existing) {
      // The snapshot's ACL table may predate the node too, and lack the ACL that the node refers to.
      this.replaceAcl(existing, acl);
      throw KeeperException.of(ErrorCode.NodeExists);
    }
    const node = new DataNode(data, this.acls.acquire(acl), stat);
    this.insert(path, node, parent);
    this.listener?.nodeCreated(path, stat.czxid, acl, this.acl(parent));
    return node;
  }

  /**
   * Replaces a node's data, and records the new version and the transaction's zxid and time. Replay may take the node
   * back to an older version, but the later transactions bring it forward again.
   * @throws {KeeperException} NoNode
   * @apache server.DataTree#setData
   * @lab 01.3
   */
  setData(path: string, data: Buffer | null, version: number, zxid: Zxid, timeMs: number): DataNode {
    const node = this.require(path);
    this.replaceData(path, node, data);
    node.version = version;
    node.mzxid = zxid;
    node.mtime = timeMs;
    this.listener?.dataChanged(path, zxid, this.acl(node));
    return node;
  }

  /**
   * Replaces a node's ACL, and records the new ACL version. No watch fires for this, so the listener is not notified.
   * @throws {KeeperException} NoNode
   * @apache server.DataTree#setACL
   * @lab 01.3
   */
  setAcl(path: string, acl: ACL[] | null, aversion: number): DataNode {
    const node = this.require(path);
    this.replaceAcl(node, acl);
    node.aversion = aversion;
    return node;
  }

  /**
   * Deletes a node, and advances its parent's `pzxid`. The stored `cversion` counts only creates, so it stays the same.
   * @throws {KeeperException} NoNode if the parent or the node does not exist
   * @apache server.DataTree#deleteNode
   * @lab 01.4
   */
  deleteNode(path: string, zxid: Zxid): void {
    const parent = this.require(parentPath(path));
    // The parent comes first, because a fuzzy snapshot can lack the node and still have the parent's old pzxid.
    if (zxid > parent.pzxid) parent.pzxid = zxid;
    const node = this.require(path);
    // Read the ACL now, because removing the last node that uses it evicts it from the cache.
    const acl = this.acl(node);
    this.remove(path, node, parent);
    this.listener?.nodeDeleted(path, zxid, acl, this.acl(parent));
  }

  /**
   * Deletes the ephemeral nodes of a closed session: first those that the transaction lists, and then any others that
   * the session owns in this tree, because nothing else would ever delete them.
   * @param paths the transaction's list, or null if it has none, which stands for all of the session's nodes
   * @returns the paths that the session owned but the list omitted
   * @apache server.DataTree#killSession
   * @lab 01.5
   */
  killSession(owner: SessionId, paths: readonly string[] | null, zxid: Zxid): string[] {
    const owned = [...this.ephemerals(owner)];
    const listed = new PathSet(paths ?? owned);
    const unlisted = owned.filter((path) => !listed.has(path));
    for (const path of [...listed, ...unlisted]) this.deleteIfExists(path, zxid);
    return unlisted;
  }

  /**
   * Only moves `cversion` and `pzxid` forward, because during replay the parent may be newer than the create.
   *
   * @lab 01.2 helper
   */
  private updateParentOnCreate(parent: DataNode, parentCVersion: number, zxid: Zxid): void {
    // Logs written before ZooKeeper 3.4 have no parentCVersion, which is read as -1.
    const cversion = parentCVersion === -1 ? parent.cversion + 1 : parentCVersion;
    if (cversion <= parent.cversion) return;
    parent.cversion = cversion;
    parent.pzxid = zxid;
  }

  /**
   * Skips a node that is already gone, as it can be during replay, so that the session's other nodes are still deleted.
   *
   * @lab 01.5 helper
   */
  private deleteIfExists(path: string, zxid: Zxid): void {
    try {
      this.deleteNode(path, zxid);
    } catch (error) {
      if (!(error instanceof KeeperException)) throw error;
    }
  }
}
