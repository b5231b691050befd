/** Reads the nodes of a snapshot in depth-first or breadth-first order, in bounded memory, using an external sort. */
import { parentPath } from '#01-data-model/znode/node-path.js';
import { formatQuoted } from '#20-data-files/dump/format-record.js';
import { FilesError } from '#commands/files/command-context.node.js';
import { withSource } from '#commands/files/file-source.node.js';
import type { SizedTree, Subtree } from '#commands/files/snapshot/compare-sizes.js';
import { ExternalSort } from '#commands/files/snapshot/external-sort.node.js';
import { forEachNode } from '#commands/files/snapshot/snapshot-sizes.js';
import type { NodeAtDepth } from '#commands/files/snapshot/snapshot-summary.js';

/**
 * Yields the nodes in preorder: each node is directly followed by its descendants.
 * @throws {SnapshotError | FilesError}
 */
export function* readDepthFirst(file: string): Generator<NodeAtDepth, void> {
  using sort = new ExternalSort<[path: string, dataBytes: number]>();
  // Replace the slashes in the key, or `/a-b` would sort between `/a` and `/a/b`.
  withSource(file, (source) =>
    forEachNode(source, (path, bytes) => sort.add(path.replaceAll('/', '\0'), [path, bytes])),
  );
  const ancestors: string[] = [];
  for (const [, [path, dataBytes]] of sort) {
    const depth = path === '/' ? 0 : ancestors.lastIndexOf(parentPath(path)) + 1;
    if (depth === 0 && (path !== '/' || ancestors.length > 0)) {
      throw new FilesError(
        `${file}: node ${formatQuoted(path)} has no valid position in the tree; a server would reject this file`,
      );
    }
    ancestors.splice(depth, ancestors.length, path);
    yield { path, dataBytes, depth };
  }
  if (ancestors.length === 0) throw new FilesError(`${file} has no nodes`);
}

/** Depths are zero-padded to this width so that they sort correctly as strings. */
const DEPTH_DIGITS = 10;

/** @throws {SnapshotError | FilesError} */
export function readBreadthFirst(file: string): SizedTree & Disposable {
  const sort = new ExternalSort<[descendants: number, totalBytes: number]>();
  const counts: number[] = [];
  let totalBytes = 0;
  for (const subtree of accumulateSizes(readDepthFirst(file))) {
    const { path, depth, descendants } = subtree;
    ({ totalBytes } = subtree);
    while (counts.length <= depth) counts.push(0);
    (counts[depth] as number)++;
    sort.add(String(depth).padStart(DEPTH_DIGITS, '0') + path, [descendants, totalBytes]);
  }
  return {
    counts,
    totalBytes,
    *subtrees() {
      for (const [key, [descendants, totalBytes]] of sort) {
        yield { path: key.slice(DEPTH_DIGITS), descendants, totalBytes };
      }
    },
    [Symbol.dispose]: () => sort[Symbol.dispose](),
  };
}

type SubtreeAtDepth = Subtree & { readonly depth: number };

/** Yields the nodes in postorder with their subtree totals, so the root comes last. */
function* accumulateSizes(nodes: Iterable<NodeAtDepth>): Generator<SubtreeAtDepth, void> {
  const stack: SubtreeAtDepth[] = [];
  function* closeFrom(depth: number): Generator<SubtreeAtDepth, void> {
    while (stack.length > depth) {
      const done = stack.pop() as SubtreeAtDepth;
      const parent = stack.at(-1);
      if (parent) {
        parent.descendants += 1 + done.descendants;
        parent.totalBytes += done.totalBytes;
      }
      yield done;
    }
  }
  for (const { path, depth, dataBytes } of nodes) {
    yield* closeFrom(depth);
    stack.push({ path, depth, descendants: 0, totalBytes: dataBytes });
  }
  yield* closeFrom(0);
}
