/**
 * Writes a snapshot while the server keeps running, one slice of the tree at a time, with transactions applied in
 * between. The result is a fuzzy snapshot: it may hold effects of transactions after the zxid in its name. Replaying
 * those is idempotent and makes the state exact. A backup has no log, so it is a point-in-time snapshot instead: see
 * tree-view.ts.
 *
 * The file gets its final name only after it is complete and fsynced.
 */

import type { Disk, DiskFile, Log } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { DIGEST_VERSION } from '#01-data-model/digest/tree-digest.js';
import type { ACL, StatPersisted } from '#05-jute/records/data.js';
import { NO_ZXID, type SessionId } from '#06-network-protocol/ids.js';
import { formatSnapshotName, type SnapshotCompression } from '#20-data-files/file-names.js';
import { createCompressor } from '#20-data-files/io/snapshot-compression.js';
import { EMPTY_DIGEST } from '#20-data-files/snapshot-format.js';
import { type SnapshotTrailer, SnapshotWriter } from '#20-data-files/snapshot-writer.js';
import { SnapshotFile } from '#32-storage/snapshot/snapshot-file.js';
import type { SnapshotThrottle } from '#32-storage/snapshot/snapshot-throttle.js';
import { FuzzyView, PointInTimeView, type TreeView } from '#32-storage/tree-view.js';
import { ignoreDiskError, tryRemove } from '#runtime/disk-errors.js';
import { threshold } from '#runtime/threshold.js';

const SLICE_BYTES = 0x4_0000;
/** A throttled snapshot shares the disk with client writes, so its fsyncs must be short. */
const THROTTLED_FSYNC_INTERVAL_BYTES = 0x10_0000;
const FSYNC_INTERVAL_BYTES = 0x100_0000;
/** The size of a node without its path and data: their length fields, the ACL ID and the stat. */
const NODE_OVERHEAD_BYTES = 76;
/** The name prefix of a file that is still being written. Startup removes such files. */
export const UNFINISHED_PREFIX = 'unfinished.';

export interface SnapshotSettings {
  /** Whether to record the last zxid, as ZooKeeper 3.9 does. With digests disabled, only a backup does. */
  readonly lastZxid: boolean;
  /** Default: no compression. */
  readonly compression?: SnapshotCompression;
  /** Default: no throttling. */
  readonly throttle?: SnapshotThrottle;
  /** Whether the file holds exactly the state at the zxid in its name. Default: a fuzzy snapshot. */
  readonly isPointInTime?: boolean;
  /** What the complete file waits for before it gets its name. Default: nothing. */
  readonly beforeRename?: () => Promise<void>;
}

/** Estimates the size of a snapshot. It ignores ACLs and sessions, and assumes ASCII paths. */
export const approximateSnapshotBytes = (tree: DataTree): number =>
  tree.approximateDataSizeBytes + tree.nodeCount * NODE_OVERHEAD_BYTES;

/**
 * Writes a snapshot durably and returns its path, which is the usual file name preceded by `prefix`.
 * @param directory the version-2 directory
 */
export async function takeSnapshot(
  disk: Disk,
  directory: string,
  tree: DataTree,
  sessionTimeoutsMs: ReadonlyMap<SessionId, number>,
  { prefix = '', ...settings }: SnapshotSettings & { readonly prefix?: string },
): Promise<string> {
  const name = formatSnapshotName(tree.lastProcessedZxid, settings.compression);
  const path = `${directory}/${prefix}${name}`;
  const unfinished = `${directory}/${UNFINISHED_PREFIX}${name}`;
  try {
    await writeSnapshot(disk, unfinished, tree, sessionTimeoutsMs, settings);
    await settings.beforeRename?.();
    await disk.renameAsync(unfinished, path);
    await disk.syncDirectoryAsync(directory);
    return path;
  } catch (error) {
    await disk.removeAsync(unfinished).catch(ignoreDiskError);
    throw error;
  }
}

/** Removes snapshots that a crash interrupted. On a full disk, the log may need their space. */
export function removeUnfinishedSnapshots(disk: Disk, directory: string, log: Log): void {
  for (const name of disk.list(directory)) {
    if (name.startsWith(UNFINISHED_PREFIX)) tryRemove(disk, log, `${directory}/${name}`);
  }
}

export async function writeSnapshot(
  disk: Disk,
  path: string,
  tree: DataTree,
  sessionTimeoutsMs: ReadonlyMap<SessionId, number>,
  settings: SnapshotSettings,
): Promise<void> {
  // Before the first await: the header and the view have to match the zxid in the file's name.
  const view = settings.isPointInTime ? new PointInTimeView(tree) : new FuzzyView(tree);
  let opened: DiskFile | null = null;
  try {
    const pointInTimeTrailer = settings.isPointInTime ? trailerOf(tree, settings) : null;
    const writer = new SnapshotWriter();
    writer.writeHeader(sessionTimeoutsMs, view.acls);
    opened = await disk.openAsync(path, 'create');
    const fsyncIntervalBytes = settings.throttle ? THROTTLED_FSYNC_INTERVAL_BYTES : FSYNC_INTERVAL_BYTES;
    const file = new SnapshotFile(opened, threshold(fsyncIntervalBytes));
    const compress = createCompressor(settings.compression ?? 'none', disk);
    while (writeSlice(writer, view)) {
      const drained = writer.drain();
      const sliceElapsedMs = settings.throttle?.sliceElapsedMs ?? 0;
      await file.append(await compress(drained));
      await settings.throttle?.pauseAfterSlice(sliceElapsedMs, drained.length);
    }
    view.close();
    writer.finish(pointInTimeTrailer ?? trailerOf(tree, settings));
    await file.append(await compress(writer.drain()));
    await file.finish();
  } finally {
    view.close();
    opened?.close();
  }
}

/** The destination of a serialized tree: a file or a learner. */
export interface TreeWriter {
  /** The number of bytes written but not yet drained. */
  readonly pendingBytes: number;
  writeHeader(sessionTimeoutsMs: ReadonlyMap<SessionId, number>, acls: ReadonlyMap<bigint, readonly ACL[]>): void;
  writeNode(path: string, data: Uint8Array | null, aclId: bigint, stat: StatPersisted): void;
}

/**
 * Writes the sessions, ACLs and nodes one slice at a time. The tree may change between slices.
 * @param afterSlice must drain the writer. The caller drains the last slice
 */
export async function writeTree(
  tree: DataTree,
  sessionTimeoutsMs: ReadonlyMap<SessionId, number>,
  writer: TreeWriter,
  afterSlice: () => Promise<void>,
): Promise<void> {
  const view = new FuzzyView(tree);
  try {
    writer.writeHeader(sessionTimeoutsMs, view.acls);
    while (writeSlice(writer, view)) await afterSlice();
  } finally {
    view.close();
  }
}

/**
 * Writes one slice, and returns false if there are no more nodes. This is a separate, synchronous function so that V8
 * optimizes it once for all slices.
 */
function writeSlice(writer: TreeWriter, view: TreeView): boolean {
  while (writer.pendingBytes < threshold(SLICE_BYTES)) {
    const node = view.next();
    if (node === undefined) return false;
    writer.writeNode(node.path, node.data, view.aclIdOf(node), node);
  }
  return true;
}

/**
 * The digest describes the tree as it is now, after the last transaction whose effects may be in the file. Replaying
 * the log up to that zxid yields exactly this tree. With digests disabled a periodic snapshot has no trailer, so that every ZooKeeper
 * version can read the file: see snapshot-format.ts.
 */
function trailerOf(tree: DataTree, { lastZxid, isPointInTime }: SnapshotSettings): SnapshotTrailer {
  const zxid = tree.lastProcessedZxid;
  // A backup loses its name, so only the trailer can carry its zxid.
  if (tree.digest === null) return lastZxid && isPointInTime ? { lastProcessedZxid: zxid } : {};
  const digest = zxid === NO_ZXID ? EMPTY_DIGEST : { zxid, version: DIGEST_VERSION, digest: tree.digest.value };
  return lastZxid ? { digest, lastProcessedZxid: zxid } : { digest };
}
