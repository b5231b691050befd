/**
 * Where the nodes and the bytes of a snapshot are: for people, and for `ncdu`, which shows a folder's sizes.
 *
 * @apache server.SnapshotRecursiveSummary, server.SnapshotFormatter
 */

import { nodeName } from '#01-data-model/node-path.js';
import { type SizedNode, walkSizes } from '#commands/files/snapshot/snapshot-sizes.js';
import { printable } from '#runtime/printable.js';

/** Each node that has children, with all that is below it. */
export function* summarize(from: SizedNode): Generator<SizedNode & { readonly depth: number }, void> {
  for (const { node, depth } of walkSizes(from)) if (node.descendants > 0) yield { ...node, depth };
}

/** As Apache's tool prints it. */
export function* summaryLines(from: SizedNode): Generator<string, void> {
  for (const node of summarize(from)) {
    const indent = '--'.repeat(node.depth);
    yield `${indent} ${printable(node.path)}`;
    yield `${indent}   children: ${node.descendants}`;
    yield `${indent}   data: ${node.totalBytes}`;
  }
  yield '';
}

/** `ncdu` tells files with several names by these numbers: each node has its own. */
const FIRST_INODE = 1001;

export interface NodeAtDepth {
  readonly path: string;
  readonly dataBytes: number;
  /** How many nodes are above it. */
  readonly depth: number;
}

/**
 * The export format of `ncdu`, a line for each node: https://dev.yorhel.nl/ncdu/jsonfmt
 * @param nodes depth first
 * @param timeMs now
 */
export function* ncduLines(nodes: Iterator<NodeAtDepth>, timeMs: number): Generator<string, void> {
  let next = nodes.next();
  const metadata = { progname: 'zoowalk', progver: '0.01', timestamp: timeMs };
  yield `[1,0,${JSON.stringify(metadata)}`;
  let openDepth = 0;
  for (let inode = FIRST_INODE; !next.done; inode++) {
    const { path, dataBytes, depth } = next.value;
    const info = JSON.stringify({
      name: nodeName(path) || '/',
      asize: dataBytes,
      dsize: dataBytes,
      dev: 0,
      ino: inode,
    });
    next = nodes.next();
    const isDirectory = !next.done && next.value.depth > depth;
    yield `${']'.repeat(openDepth - depth)},${isDirectory ? '[' : ''}${info}`;
    openDepth = isDirectory ? depth + 1 : depth;
  }
  yield `${']'.repeat(openDepth)}]`;
}
