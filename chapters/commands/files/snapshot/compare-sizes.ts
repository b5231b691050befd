/**
 * Compares the subtree sizes of two snapshots, like Apache's SnapshotComparer, to show where the tree has grown.
 *
 * @apache server.SnapshotComparer
 */

import { parentPath } from '#01-data-model/znode/node-path.js';
import { printable } from '#runtime/printable.js';

export interface SizeThresholds {
  /** A node is printed if its subtree differs by more than this many bytes or nodes. */
  readonly bytes: number;
  readonly nodes: number;
  /** Also print each step of the comparison. */
  readonly isVerbose?: boolean;
  /** Also print nodes that are below the thresholds. */
  readonly showsFiltered?: boolean;
}

export interface Subtree {
  readonly path: string;
  /** The number of descendants. */
  descendants: number;
  /** The data size of this node and its descendants. */
  totalBytes: number;
}

export interface SizedTree {
  /** The number of nodes at each depth. */
  readonly counts: readonly number[];
  readonly totalBytes: number;
  /** The subtree of every node, ordered by depth and then by path. */
  subtrees(): Iterator<Subtree>;
}

export class SizeComparison {
  private readonly left: TreeCursor;
  private readonly right: TreeCursor;
  private readonly thresholds: SizeThresholds;
  private readonly print: (line: string) => void;

  constructor(left: SizedTree, right: SizedTree, thresholds: SizeThresholds, print: (line: string) => void) {
    this.left = new TreeCursor(left);
    this.right = new TreeCursor(right);
    this.thresholds = thresholds;
    this.print = print;
  }

  /** The number of levels to compare. */
  get depth(): number {
    return Math.max(this.left.tree.counts.length, this.right.tree.counts.length);
  }

  printTotals(): void {
    for (const { counts, totalBytes } of [this.left.tree, this.right.tree]) {
      this.print(`Node count: ${counts.reduce((sum, count) => sum + count, 0)}`);
      this.print(`Total size: ${totalBytes}`);
      this.print(`Max depth: ${counts.length}`);
      counts.forEach((count, depth) => void this.print(`Count of nodes at depth ${depth}: ${count}`));
      this.print('');
    }
  }

  printThresholds(): void {
    const { bytes, nodes } = this.thresholds;
    this.print(
      `Printing analysis for nodes difference larger than ${bytes} bytes or node count difference larger than ${nodes}.`,
    );
  }

  printLevel(depth: number): void {
    this.print(`Analysis for depth ${depth}`);
    this.compare(this.left.level(depth), this.right.level(depth));
  }

  /** Compares the children of a node. */
  printChildren(path: string): void {
    this.print(`Analysis for node ${printable(path)}`);
    if (this.left.has(path) || this.right.has(path)) this.compare(this.left.children(path), this.right.children(path));
    else this.print(`Path ${printable(path)} is neither found in left tree nor right tree.`);
  }

  private compare(leftNodes: Iterator<Subtree>, rightNodes: Iterator<Subtree>): void {
    for (let a = leftNodes.next(), b = rightNodes.next(); !a.done || !b.done;) {
      const order = a.done ? 1 : b.done ? -1 : this.comparePaths(a.value, b.value);
      if (order === 0) this.printMatched(a.value, b.value);
      else if (order < 0) this.printUnmatched('left', a.value);
      else this.printUnmatched('right', b.value);
      if (order <= 0) a = leftNodes.next();
      if (order >= 0) b = rightNodes.next();
    }
  }

  private comparePaths(a: Subtree, b: Subtree): number {
    const order = a.path < b.path ? -1 : a.path > b.path ? 1 : 0;
    if (this.thresholds.isVerbose) {
      this.print(`Comparing ${label(a)} to ${label(b)}`);
      this.print(order === 0 ? 'same' : `${order < 0 ? 'left' : 'right'} is less`);
    }
    return order;
  }

  private printUnmatched(side: 'left' | 'right', node: Subtree): void {
    const { bytes, nodes } = this.thresholds;
    const { totalBytes, descendants } = node;
    if (totalBytes > bytes || descendants > nodes) {
      const sizes = `Descendant size: ${totalBytes}. Descendant count: ${descendants}`;
      this.print(`Node ${label(node)} found only in ${side} tree. ${sizes}`);
    } else this.printFiltered(`Filtered ${side} node ${label(node)} of size ${totalBytes}`);
  }

  private printMatched(left: Subtree, right: Subtree): void {
    const bytes = right.totalBytes - left.totalBytes;
    const nodes = right.descendants - left.descendants;
    if (Math.abs(bytes) > this.thresholds.bytes || Math.abs(nodes) > this.thresholds.nodes) {
      this.print(`Node ${label(left)} found in both trees. Delta: ${bytes} bytes, ${nodes} descendants`);
    } else {
      const sizes = `left size ${left.totalBytes}, right size ${right.totalBytes}`;
      this.printFiltered(`Filtered node ${label(left)} of ${sizes}`);
    }
  }

  private printFiltered(line: string): void {
    if (this.thresholds.isVerbose || this.thresholds.showsFiltered) this.print(line);
  }
}

/** A forward cursor over a tree's subtrees. It restarts from the beginning only to revisit an earlier level. */
class TreeCursor {
  readonly tree: SizedTree;
  private subtrees: Iterator<Subtree>;
  /** The number of subtrees read so far. */
  private position = 0;

  constructor(tree: SizedTree) {
    this.tree = tree;
    this.subtrees = tree.subtrees();
  }

  *level(depth: number): Generator<Subtree, void> {
    const { counts } = this.tree;
    const start = counts.slice(0, depth).reduce((sum, count) => sum + count, 0);
    if (this.position > start) [this.subtrees, this.position] = [this.tree.subtrees(), 0];
    while (this.position < start + (counts[depth] ?? 0)) {
      const { value } = this.subtrees.next();
      if (this.position++ >= start) yield value;
    }
  }

  has(path: string): boolean {
    for (const subtree of this.level(depthOf(path))) if (subtree.path === path) return true;
    return false;
  }

  *children(path: string): Generator<Subtree, void> {
    for (const subtree of this.level(depthOf(path) + 1)) if (parentPath(subtree.path) === path) yield subtree;
  }
}

const depthOf = (path: string): number => (path === '/' ? 0 : path.split('/').length - 1);

/** Apache's tool prints the root as an empty string. */
const label = ({ path }: Subtree): string => (path === '/' ? '' : printable(path));
