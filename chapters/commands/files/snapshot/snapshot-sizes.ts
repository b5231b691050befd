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
  const mostParts = depth === 0 ? undefined : prefix.split('/').length - 1 + depth;
  const branchAbove = (path: string): string | null =>
    path !== from && path.startsWith(prefix) ? parentPath(path).split('/', mostParts).join('/') : null;
  const branches = new Set([from]);
  withSnapshot((source) => eachNode(source, (path) => branches.add(branchAbove(path) ?? from)));
  const nodes = new Map<string, SizedNode>();
  const count = (path: string, dataBytes: number): void => {
    const above = branchAbove(path);
    if (branches.has(path)) keep(nodes, path, dataBytes, from);
    else if (above !== null) {
      const branch = nodes.get(above);
      if (branch === undefined) throw beforeItsParent(path);
      branch.descendants++;
      branch.totalBytes += dataBytes;
    }
  };
  withSnapshot((source) => eachNode(source, count));
  return addUp(nodes, from);
}

/** A node, and all below it as the text of a tree has them. A path may have many thousand steps: nothing calls itself here. */
export function* walkSizes(from: SizedNode): Generator<{ readonly node: SizedNode; readonly depth: number }, void> {
  const next = [{ node: from, depth: 0 }];
  for (let step = next.pop(); step !== undefined; step = next.pop()) {
    yield step;
    const depth = step.depth + 1;
    for (let i = step.node.children.length - 1; i >= 0; i--) {
      next.push({ node: step.node.children[i] as SizedNode, depth });
    }
  }
}

/** @throws {SnapshotError} */
export function eachNode(source: ByteSource, tell: (path: string, dataBytes: number) => void): void {
  readSnapshot(
    source,
    { session() {}, acl() {}, node: (path, data) => tell(path, data?.length ?? 0) },
    { maxElementBytes: MAX_STORED_BYTES },
  );
}

function keep(nodes: Map<string, SizedNode>, path: string, dataBytes: number, top: string): void {
  const node = { path, children: [], descendants: 0, totalBytes: dataBytes };
  if (path !== top) parentOf(nodes, path).children.push(node);
  nodes.set(path, node);
}

function addUp(nodes: Map<string, SizedNode>, top: string): Map<string, SizedNode> {
  // From the last one on: each child is done before its parent.
  for (const node of [...nodes.values()].reverse()) {
    if (node.path === top) continue;
    const parent = parentOf(nodes, node.path);
    parent.descendants += 1 + node.descendants;
    parent.totalBytes += node.totalBytes;
  }
  return nodes;
}

/** @throws {ContentError} a damaged file may have any path */
function parentOf(nodes: ReadonlyMap<string, SizedNode>, path: string): SizedNode {
  const parent = path.startsWith('/') ? nodes.get(parentPath(path)) : undefined;
  if (parent === undefined) throw beforeItsParent(path);
  return parent;
}

const beforeItsParent = (path: string): ContentError =>
  new ContentError('bad-content', `the node ${JSON.stringify(path)} stands before its parent`);
