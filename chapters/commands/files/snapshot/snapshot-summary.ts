/**
 * Formats the subtree sizes of a snapshot, as a text summary or as an export for the disk usage viewer `ncdu`.
 *
 * @apache server.SnapshotRecursiveSummary, server.SnapshotFormatter
 */

import { nodeName } from '#01-data-model/znode/node-path.js';
import { type SizedNode, walkSizes } from '#commands/files/snapshot/snapshot-sizes.js';
import { printable } from '#runtime/printable.js';

/** Yields each node that has children, with its subtree totals. */
export function* summarize(from: SizedNode): Generator<SizedNode & { readonly depth: number }, void> {
  for (const { node, depth } of walkSizes(from)) if (node.descendants > 0) yield { ...node, depth };
}

/** Formats the summary like Apache's tool. */
export function* summaryLines(from: SizedNode): Generator<string, void> {
  for (const node of summarize(from)) {
    const indent = '--'.repeat(node.depth);
    yield `${indent} ${printable(node.path)}`;
    yield `${indent}   children: ${node.descendants}`;
    yield `${indent}   data: ${node.totalBytes}`;
  }
  yield '';
}

/** Each node gets a unique inode number, because `ncdu` treats equal numbers as hard links. */
const FIRST_INODE = 1001;

export interface NodeAtDepth {
  readonly path: string;
  readonly dataBytes: number;
  /** The number of ancestors. */
  readonly depth: number;
}

/**
 * Formats nodes in the export format of `ncdu`, one line per node: https://dev.yorhel.nl/ncdu/jsonfmt
 * @param nodes in depth-first order
 * @param timeMs the current time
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
