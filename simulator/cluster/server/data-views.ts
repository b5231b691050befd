/** Views of a server's tree and data files, for display next to a transcript or in a test's message. */

import type { Buffer } from 'node:buffer';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { Stat } from '#05-jute/records/data.js';
import { dumpLog } from '#20-data-files/dump/dump-log.js';
import { dumpSnapshot } from '#20-data-files/dump/dump-snapshot.js';
import { parseLogName, parseSnapshotName } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import type { SimulatedDisk } from '#simulator/world/disk/simulated-disk.js';
import type { SparseBytes } from '#simulator/world/disk/sparse-bytes.js';

export interface NodeView {
  readonly path: string;
  readonly data: Uint8Array | null;
  readonly stat: Stat;
}

/** A log or a snapshot. */
export interface FileView {
  readonly path: string;
  readonly sizeBytes: number;
  /** One line per transaction, session or node. For a corrupt file: the lines before the corruption, then the error. */
  readonly lines: readonly string[];
}

/** Every node in preorder, with siblings sorted by name. */
export function toNodeViews(tree: DataTree): NodeView[] {
  const nodes: NodeView[] = [];
  const visit = (path: string): void => {
    const node = tree.get(path);
    if (node === undefined) return;
    nodes.push({ path, data: node.data, stat: tree.stat(node) });
    for (const name of [...node.children].sort()) visit(path === '/' ? `/${name}` : `${path}/${name}`);
  };
  visit('/');
  return nodes;
}

/** A scenario shows every file in every frame, and few of them change in between. A power loss replaces the key. */
const fileViewCache = new WeakMap<SparseBytes, { readonly changeCount: number; readonly view: FileView }>();

/** The logs and snapshots in a directory, sorted by name, including unsynced data. Other files are omitted. */
export function toFileViews(disk: SimulatedDisk, directory: string): FileView[] {
  return disk.namespace.list(directory).flatMap((name) => {
    const path = `${directory}/${name}`;
    const file = disk.namespace.get(path);
    const dump = parseLogName(name) ? dumpLogLines : parseSnapshotName(name) ? dumpSnapshot : null;
    if (file === undefined || file === 'directory' || dump === null) return [];
    const { content, changeCount } = file;
    const cached = fileViewCache.get(content);
    if (cached?.changeCount === changeCount && cached.view.path === path) return [cached.view];
    const view = toFileView(path, disk.currentBytes(path) as Buffer, dump);
    fileViewCache.set(content, { changeCount, view });
    return [view];
  });
}

function toFileView(path: string, bytes: Buffer, dump: typeof dumpLogLines): FileView {
  const lines: string[] = [];
  try {
    dump(bufferSource(path, bytes), (line) => lines.push(line));
  } catch (error) {
    lines.push(error instanceof Error ? error.message : String(error));
  }
  return { path, sizeBytes: bytes.length, lines };
}

function dumpLogLines(...[source, print]: Parameters<typeof dumpSnapshot>): void {
  for (const line of dumpLog(source, (timeMs) => `${timeMs} ms`)) print(line);
}
