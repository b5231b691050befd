/**
 * Views of a tree that keeps changing while a snapshot is written: fuzzy, and point-in-time.
 *
 * Both views hold only nodes that existed when the view was opened, and each node is in a state that it really had. In
 * particular, its ACL is the one that protected this data, and is in the ACL table at the start of the snapshot.
 */
import type { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import type { DataNode } from '#01-data-model/data-node.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { NodeCursor, NodeObserver } from '#01-data-model/node-store.js';
import { OPEN_UNSAFE_ACL_ID } from '#03-acl/acl-cache.js';
import type { ACL, StatPersisted } from '#05-jute/records/data.js';

/** The state of a node: the live node itself, or a copy made before it changed. */
export interface NodeImage extends StatPersisted {
  readonly path: string;
  readonly data: Buffer | null;
  readonly aclId: number;
}

export abstract class TreeView implements NodeObserver {
  /** The ACL table as it was when the view was opened. */
  readonly acls: Map<bigint, readonly ACL[]> = new Map();
  protected readonly aclIds: Map<number, bigint> = new Map([[OPEN_UNSAFE_ACL_ID, BigInt(OPEN_UNSAFE_ACL_ID)]]);
  /** Also tells which nodes are new. Their zxids cannot: a restored node may have a higher zxid than its tree. */
  protected readonly walk: NodeCursor;
  private readonly copies: Map<DataNode, NodeImage> = new Map();
  private readonly tree: DataTree;

  constructor(tree: DataTree) {
    this.tree = tree;
    this.walk = tree.walk();
    for (const { id, acl } of tree.acls.entries()) {
      this.acls.set(BigInt(id), acl);
      this.aclIds.set(id, BigInt(id));
    }
    tree.observers.add(this);
  }

  /** Returns the next node, parents before children, or undefined after the last one. */
  next(): NodeImage | undefined {
    const node = this.nextNode();
    if (node === undefined || this.copies.size === 0) return node;
    const copy = this.copies.get(node);
    this.copies.delete(node);
    return copy ?? node;
  }

  /** The key of a node's ACL in `acls`. */
  aclIdOf(node: NodeImage): bigint {
    const aclId = this.aclIds.get(node.aclId);
    invariant('snapshot-has-the-acl-of-every-node', aclId !== undefined);
    return aclId as bigint;
  }

  close(): void {
    this.tree.observers.delete(this);
    this.walk.end();
  }

  abstract beforeChange(node: DataNode): void;
  abstract beforeAclChange(node: DataNode, newAclId: number): void;
  protected abstract nextNode(): DataNode | undefined;

  /**
   * Copies the node's current state, unless there is already a copy. The data is shared: it is replaced, never
   * modified.
   */
  protected preserve(node: DataNode): void {
    if (this.copies.has(node) || this.walk.isNew(node)) return;
    const { path, data, aclId, czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner } = node;
    const stat: StatPersisted = { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner };
    this.copies.set(node, { path, data, aclId, ...stat });
  }
}

/**
 * Shows each node as it is when the walk reaches it. The result is a fuzzy snapshot, which only log replay makes consistent.
 *
 * A node that is given an ACL missing from the table is shown as it was just before. Its new ACL cannot be written, and
 * any substitute could expose data to clients that were never allowed to read it.
 *
 * Zoowalk only: an ephemeral node is shown even after a closeSession without a list of paths has deleted it, right
 * after its parent. Replay finds such nodes only in the tree, and would otherwise leave the parent's pzxid behind.
 */
export class FuzzyView extends TreeView {
  /** The deleted nodes whose parents have been shown, and by parent, those that still wait for theirs. */
  private readonly deletedNodes: DataNode[] = [];
  private readonly deletedChildren = new Map<DataNode, DataNode[]>();

  beforeChange(): void {}

  beforeAclChange(node: DataNode, newAclId: number): void {
    if (!this.aclIds.has(newAclId)) this.preserve(node);
  }

  beforeUnlistedDelete(node: DataNode, parent: DataNode): void {
    const { walk } = this;
    if (walk.isNew(node) || walk.hasVisited(node)) return;
    this.preserve(node);
    if (!walk.hasVisited(parent) && !this.deletedChildren.has(parent)) this.deletedChildren.set(parent, []);
    (this.deletedChildren.get(parent) ?? this.deletedNodes).push(node);
  }

  protected nextNode(): DataNode | undefined {
    const node = this.deletedNodes.pop() ?? this.walk.next();
    if (node === undefined || this.deletedChildren.size === 0) return node;
    for (const child of this.deletedChildren.get(node) ?? []) this.deletedNodes.push(child);
    this.deletedChildren.delete(node);
    return node;
  }
}

/** From this size on, tracking that a node has been written costs far less than keeping its old data alive. */
const LARGE_DATA_BYTES = 1024;

/**
 * Shows the tree exactly as it was when the view was opened, by copy-on-write. The result needs no log. It costs one
 * reference per node, and one copy per node that changes while the view is open.
 */
export class PointInTimeView extends TreeView {
  /** The live walk would skip nodes that are deleted before it reaches them. */
  private readonly nodes: (DataNode | undefined)[];
  private readonly writtenLargeNodes: WeakSet<DataNode> = new WeakSet();
  private position = 0;

  constructor(tree: DataTree) {
    super(tree);
    this.nodes = new Array(tree.nodeCount);
    const { walk } = this;
    for (let i = 0, node = walk.next(); node !== undefined; node = walk.next()) this.nodes[i++] = node;
  }

  beforeChange(node: DataNode): void {
    if (!this.writtenLargeNodes.has(node)) this.preserve(node);
  }

  beforeAclChange(node: DataNode): void {
    this.beforeChange(node);
  }

  protected nextNode(): DataNode | undefined {
    const node = this.nodes[this.position];
    if (node === undefined) return undefined;
    this.nodes[this.position++] = undefined;
    if ((node.data?.length ?? 0) >= LARGE_DATA_BYTES) this.writtenLargeNodes.add(node);
    return node;
  }
}
