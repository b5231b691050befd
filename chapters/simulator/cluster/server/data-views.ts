/** What a server has in memory and on its disk, to be shown: to a learner beside a transcript, or in a test's message. */

import type { Buffer } from 'node:buffer';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { Stat } from '#05-jute/records/data.js';
import { dumpLog } from '#20-data-files/dump/dump-log.js';
import { dumpSnapshot } from '#20-data-files/dump/dump-snapshot.js';
import { parseLogName, parseSnapshotName } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import type { SimulatedDisk } from '#simulator/world/disk/simulated-disk.js';
import type { SparseBytes } from '#simulator/world/disk/sparse-bytes.js';

export interface ShownNode {
  readonly path: string;
  readonly data: Uint8Array | null;
  readonly stat: Stat;
}

/** A log or a snapshot. */
export interface ShownFile {
  readonly path: string;
  readonly sizeBytes: number;
  /** One for each transaction, session or node. Of a file that is damaged: what comes before, and what is wrong. */
  readonly lines: readonly string[];
}

/** Every node, parents before children, by name. */
export function shownNodes(tree: DataTree): ShownNode[] {
  const nodes: ShownNode[] = [];
  const visit = (path: string): void => {
    const node = tree.get(path);
    if (node === undefined) return;
    nodes.push({ path, data: node.data, stat: tree.stat(node) });
    for (const name of [...node.children].sort()) visit(path === '/' ? `/${name}` : `${path}/${name}`);
  };
  visit('/');
  return nodes;
}

/** A scenario shows every file in every frame, and few of them change in between. A power cut replaces the key. */
const shownByContent = new WeakMap<SparseBytes, { readonly changeCount: number; readonly shown: ShownFile }>();

/** The logs and snapshots in a folder as programs see them, by name; other files are left out. */
export function shownFiles(disk: SimulatedDisk, directory: string): ShownFile[] {
  return disk.names.list(directory).flatMap((name) => {
    const path = `${directory}/${name}`;
    const file = disk.names.get(path);
    const dump = parseLogName(name) ? dumpLogLines : parseSnapshotName(name) ? dumpSnapshot : null;
    if (file === undefined || file === 'directory' || dump === null) return [];
    const { content, changeCount } = file;
    const known = shownByContent.get(content);
    if (known?.changeCount === changeCount && known.shown.path === path) return [known.shown];
    const shown = showFile(path, disk.currentBytes(path) as Buffer, dump);
    shownByContent.set(content, { changeCount, shown });
    return [shown];
  });
}

function showFile(path: string, bytes: Buffer, dump: typeof dumpLogLines): ShownFile {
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
