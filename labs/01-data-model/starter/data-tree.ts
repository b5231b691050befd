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
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
   * Returns the stat that clients see for a node. Three fields are derived instead of copied:
   *
   * - `cversion` counts all changes to the list of children, both creates and deletes. The node's own field counts only
   *   creates; every child that was created and no longer exists was deleted. Like all counters, the result is a signed
   *   32-bit integer and wraps around.
   * - `ephemeralOwner` is reported only for ephemeral nodes. Other kinds of node store a marker in that field (see
   *   `kind`) and report `NO_SESSION`.
   * - `dataLength` is in bytes, and is 0 for null data.
   *
   * @apache server.DataNode#copyStat
   * @lab 01.1
   */
  stat(node: DataNode): Stat {
    throw new Error('lab 01.1 is not written yet: DataTree.stat');
  }

  /**
   * Creates a node (`insert` links it into the tree) and updates the parent: its `cversion` becomes `parentCVersion`
   * and its `pzxid` becomes the zxid of this create. The two fields only advance, and only together: if the parent's
   * cversion is already at least `parentCVersion`, compared as signed integers, the parent is left unchanged.
   *
   * During replay the node may already exist. Its parent may still be out of date, and its ACL id may be stale. In that
   * case the parent is updated and the node's ACL is replaced (`replaceAcl`) before NodeExists is thrown; the rest of
   * the node is left unchanged.
   *
   * The listener is notified only of a new node, once the change is complete. The cost must not depend on the number of
   * other nodes.
   * @param stat the stat of the new node; its czxid is the zxid of the transaction
   * @param parentCVersion the parent's new cversion; -1 (in logs written before 3.4) means its current cversion plus
   * one
   * @throws {KeeperException} NoNode if the parent does not exist, in which case nothing changes; NodeExists if the
   * node already exists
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
    throw new Error('lab 01.2 is not written yet: DataTree.createNode');
  }

  /**
   * Replaces a node's data, sets its version, and records the zxid and time of the modification, even if the node is
   * newer than the transaction. The parent does not change. The listener is notified once the change is complete. The
   * cost must not depend on the number of other nodes.
   * @param version the node's new version
   * @param timeMs wall-clock time of the transaction
   * @throws {KeeperException} NoNode if the node does not exist
   * @apache server.DataTree#setData
   * @lab 01.3
   */
  setData(path: string, data: Buffer | null, version: number, zxid: Zxid, timeMs: number): DataNode {
    throw new Error('lab 01.3 is not written yet: DataTree.setData');
  }

  /**
   * Replaces a node's ACL and sets its ACL version. The listener is not notified, because the data does not change.
   * @param aversion the node's new aversion
   * @throws {KeeperException} NoNode if the node does not exist
   * @apache server.DataTree#setACL
   * @lab 01.3
   */
  setAcl(path: string, acl: ACL[] | null, aversion: number): DataNode {
    throw new Error('lab 01.3 is not written yet: DataTree.setAcl');
  }

  /**
   * Deletes a node (`remove` unlinks it from the tree and all indexes) and updates the parent's `pzxid`, which never
   * decreases. The parent's own `cversion` field counts only creates and does not change.
   *
   * During replay the node may already be gone while its parent is still out of date, so the parent is updated even
   * then. The listener receives the ACLs that the node and its parent had. Note that an ACL is evicted from the cache
   * when the last node that uses it is removed.
   *
   * The listener is notified only if the node existed, once the change is complete. The cost must not depend on the
   * number of nodes outside its subtree.
   * @throws {KeeperException} NoNode if the parent or the node does not exist
   * @apache server.DataTree#deleteNode
   * @lab 01.4
   */
  deleteNode(path: string, zxid: Zxid): void {
    throw new Error('lab 01.4 is not written yet: DataTree.deleteNode');
  }

  /**
   * Deletes the ephemeral nodes of a closed session as `deleteNode` does, in the order that the transaction lists them.
   * During replay some of them may already be gone, which is not an error. Any node that the session owns but the list
   * omits is deleted too, after the listed ones and in any order, because nothing else would ever delete it. The cost
   * must not depend on the number of nodes that the session does not own.
   * @param paths the paths listed in the transaction; null if it has no list, which means all of the session's nodes,
   * in any order
   * @returns the paths that the session owned but the transaction did not list, in any order; empty if `paths` is
   * null
   * @apache server.DataTree#killSession
   * @lab 01.5
   */
  killSession(owner: SessionId, paths: readonly string[] | null, zxid: Zxid): string[] {
    throw new Error('lab 01.5 is not written yet: DataTree.killSession');
  }
}
