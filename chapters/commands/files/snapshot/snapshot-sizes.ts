/** Computes the node counts and data sizes of a snapshot's subtrees, without keeping the data in memory. */
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { ContentError, readSnapshot } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';

export interface SizedNode {
  readonly path: string;
  /** The retained children, in file order. */
  readonly children: SizedNode[];
  /** The number of descendants. */
  descendants: number;
  /** The data size of this node and its descendants. */
  totalBytes: number;
}

/**
 * Returns the node `from` and its non-leaf descendants, keyed by path. All other nodes are only counted and use no
 * memory.
 * @param withSnapshot called twice, because a node's first child may appear at the very end of the file
 * @param depth the maximum depth below `from`; 0 for no limit
 * @throws {SnapshotError}
 */
export function readBranchSizes(
  withSnapshot: (use: (source: ByteSource) => void) => void,
  from: string,
  depth: number,
): Map<string, SizedNode> {
  const prefix = from === '/' ? from : `${from}/`;
  const maxPathSegments = depth === 0 ? undefined : prefix.split('/').length - 1 + depth;
  const enclosingBranch = (path: string): string | null =>
    path !== from && path.startsWith(prefix) ? parentPath(path).split('/', maxPathSegments).join('/') : null;
  const branches = new Set([from]);
  withSnapshot((source) => forEachNode(source, (path) => branches.add(enclosingBranch(path) ?? from)));
  const nodes = new Map<string, SizedNode>();
  const count = (path: string, dataBytes: number): void => {
    const branchPath = enclosingBranch(path);
    if (branches.has(path)) addNode(nodes, path, dataBytes, from);
    else if (branchPath !== null) {
      const branch = nodes.get(branchPath);
      if (branch === undefined) throw orphanNodeError(path);
      branch.descendants++;
      branch.totalBytes += dataBytes;
    }
  };
  withSnapshot((source) => forEachNode(source, count));
  return accumulateSizes(nodes, from);
}

/** Walks a subtree in preorder. It uses an explicit stack because a path may have thousands of segments. */
export function* walkSizes(from: SizedNode): Generator<{ readonly node: SizedNode; readonly depth: number }, void> {
  const stack = [{ node: from, depth: 0 }];
  for (let step = stack.pop(); step !== undefined; step = stack.pop()) {
    yield step;
    const depth = step.depth + 1;
    for (let i = step.node.children.length - 1; i >= 0; i--) {
      stack.push({ node: step.node.children[i] as SizedNode, depth });
    }
  }
}

/** @throws {SnapshotError} */
export function forEachNode(source: ByteSource, visit: (path: string, dataBytes: number) => void): void {
  readSnapshot(
    source,
    { session() {}, acl() {}, node: (path, data) => visit(path, data?.length ?? 0) },
    { maxElementBytes: MAX_STORED_BYTES },
  );
}

function addNode(nodes: Map<string, SizedNode>, path: string, dataBytes: number, rootPath: string): void {
  const node = { path, children: [], descendants: 0, totalBytes: dataBytes };
  if (path !== rootPath) parentOf(nodes, path).children.push(node);
  nodes.set(path, node);
}

function accumulateSizes(nodes: Map<string, SizedNode>, rootPath: string): Map<string, SizedNode> {
  // In reverse order, every child is complete before its parent.
  for (const node of [...nodes.values()].reverse()) {
    if (node.path === rootPath) continue;
    const parent = parentOf(nodes, node.path);
    parent.descendants += 1 + node.descendants;
    parent.totalBytes += node.totalBytes;
  }
  return nodes;
}

/** @throws {ContentError} if the parent is missing, which can happen in a corrupt file */
function parentOf(nodes: ReadonlyMap<string, SizedNode>, path: string): SizedNode {
  const parent = path.startsWith('/') ? nodes.get(parentPath(path)) : undefined;
  if (parent === undefined) throw orphanNodeError(path);
  return parent;
}

const orphanNodeError = (path: string): ContentError =>
  new ContentError('bad-content', `node ${JSON.stringify(path)} precedes its parent`);
