/** What the nodes of a snapshot take, without their data: for tools that add up, and compare. */
import { parentPath } from '#01-data-model/node-path.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { ContentError, readSnapshot } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';

export interface SizedNode {
  readonly path: string;
  /** Those that were kept, in the order of the file. */
  readonly children: SizedNode[];
  /** All nodes below it. */
  descendants: number;
  /** The data of this node and of those. */
  totalBytes: number;
}

/**
 * One node and those below it that have children, by their paths. All others are only counted, and take no memory.
 * @param withSnapshot is called twice: that a node has children may show only at the end of the file
 * @param depth down to so many steps below `from`; 0 for all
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

/** A node, and all below it as the text of a tree has them. A path may have many thousand steps: nothing calls itself here. */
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
  // From the last one on: each child is done before its parent.
  for (const node of [...nodes.values()].reverse()) {
    if (node.path === rootPath) continue;
    const parent = parentOf(nodes, node.path);
    parent.descendants += 1 + node.descendants;
    parent.totalBytes += node.totalBytes;
  }
  return nodes;
}

/** @throws {ContentError} a damaged file may have any path */
function parentOf(nodes: ReadonlyMap<string, SizedNode>, path: string): SizedNode {
  const parent = path.startsWith('/') ? nodes.get(parentPath(path)) : undefined;
  if (parent === undefined) throw orphanNodeError(path);
  return parent;
}

const orphanNodeError = (path: string): ContentError =>
  new ContentError('bad-content', `the node ${JSON.stringify(path)} stands before its parent`);
