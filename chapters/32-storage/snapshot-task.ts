/**
 * Takes a snapshot while the server goes on: a slice of the tree at a time, with the writes of others in between. What
 * comes out is fuzzy: it may hold effects of transactions after the one that it is named after. Replaying those on
 * top does no harm, and makes it exact. A backup has no log, so it is a point-in-time snapshot instead: see tree-view.ts.
 *
 * The file appears under its name only when it is whole and synced.
 */
import { type Disk, DiskError, type DiskFile } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { DIGEST_VERSION } from '#01-data-model/digest/tree-digest.js';
import type { ACL, StatPersisted } from '#05-jute/records/data.js';
import { NO_ZXID, type SessionId } from '#06-network-protocol/ids.js';
import { formatSnapshotName, type SnapshotCompression } from '#20-data-files/file-names.js';
import { createCompressor } from '#20-data-files/io/snapshot-compression.js';
import { EMPTY_DIGEST } from '#20-data-files/snapshot-format.js';
import { type SnapshotTrailer, SnapshotWriter } from '#20-data-files/snapshot-writer.js';
import type { SnapshotThrottle } from '#32-storage/snapshot-throttle.js';
import { FuzzyView, PointInTimeView, type TreeView } from '#32-storage/tree-view.js';

const SLICE_BYTES = 0x4_0000;
/** All at once at the end would keep the disk busy for so long that every write of a client has to wait for it. */
const FSYNC_INTERVAL_BYTES = 0x10_0000;
/** What a node takes beside its path and its data: their lengths, the number of its list, and its stat. */
const NODE_OVERHEAD_BYTES = 76;
/** Before the name of a file that is not whole. A start removes it. */
export const UNFINISHED_PREFIX = 'unfinished.';

export interface SnapshotSettings {
  /** Whether the snapshot says which transaction was the last one in it, as from 3.9 on; only with a digest. */
  readonly lastZxid: boolean;
  /** Default: it is written as it is. */
  readonly compression?: SnapshotCompression;
  /** Default: as quickly as the disk takes it. */
  readonly throttle?: SnapshotThrottle;
  /** Whether the file holds exactly the state at the zxid in its name. Default: it is fuzzy. */
  readonly isPointInTime?: boolean;
}

/** How long a snapshot of the tree would be; exact but for the lists and sessions, and for paths that are not ASCII. */
export const approximateSnapshotBytes = (tree: DataTree): number =>
  tree.approximateDataSizeBytes + tree.nodeCount * NODE_OVERHEAD_BYTES;

/**
 * @param directory the version-2 folder
 * @returns the path of the snapshot: its name is the usual one, behind `prefix`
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
    await disk.renameAsync(unfinished, path);
    await disk.syncDirectoryAsync(directory);
    return path;
  } catch (error) {
    await disk.removeAsync(unfinished).catch(ignoreDiskError);
    throw error;
  }
}

/** What a crash has left of snapshots; on a full disk, the room for the log may depend on it. */
export function removeUnfinishedSnapshots(disk: Disk, directory: string): void {
  for (const name of disk.list(directory)) {
    if (name.startsWith(UNFINISHED_PREFIX)) tryRemove(disk, `${directory}/${name}`);
  }
}

async function writeSnapshot(
  disk: Disk,
  path: string,
  tree: DataTree,
  sessionTimeoutsMs: ReadonlyMap<SessionId, number>,
  settings: SnapshotSettings,
): Promise<void> {
  // Before the first await: the header and the view have to match the zxid in the file's name.
  const view = settings.isPointInTime ? new PointInTimeView(tree) : new FuzzyView(tree);
  let opened: DiskFile | null = null;
  let positionBytes = 0;
  let syncedBytes = 0;
  try {
    const pointInTimeTrailer = settings.isPointInTime ? trailerOf(tree, settings) : null;
    const writer = new SnapshotWriter();
    writer.writeHeader(sessionTimeoutsMs, view.acls);
    const file = await disk.openAsync(path, 'create');
    opened = file;
    const compress = createCompressor(settings.compression ?? 'none', disk);
    while (writeSlice(writer, view)) {
      const drained = writer.drain();
      const sliceElapsedMs = settings.throttle?.sliceElapsedMs ?? 0;
      const slice = await compress(drained);
      await file.write(slice, positionBytes);
      positionBytes += slice.length;
      if (positionBytes - syncedBytes >= FSYNC_INTERVAL_BYTES) {
        await file.sync();
        syncedBytes = positionBytes;
      }
      await settings.throttle?.pauseAfterSlice(sliceElapsedMs);
    }
    view.close();
    writer.finish(pointInTimeTrailer ?? trailerOf(tree, settings));
    await file.write(await compress(writer.drain()), positionBytes);
    await file.sync();
  } finally {
    view.close();
    opened?.close();
  }
}

/** Where a tree is written to: a file, or another server. */
export interface TreeWriter {
  /** How much has been written and was not taken yet. */
  readonly pendingBytes: number;
  writeHeader(sessionTimeoutsMs: ReadonlyMap<SessionId, number>, acls: ReadonlyMap<bigint, readonly ACL[]>): void;
  writeNode(path: string, data: Uint8Array | null, aclId: bigint, stat: StatPersisted): void;
}

/**
 * Writes sessions, lists and nodes, a slice at a time; others change the tree in between.
 * @param afterSlice takes what is pending. The last slice is left to the caller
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
 * A function that does not wait for anything: only such a one is compiled once, and then fast for all slices.
 * @returns false when there are no more nodes
 */
function writeSlice(writer: TreeWriter, view: TreeView): boolean {
  while (writer.pendingBytes < SLICE_BYTES) {
    const node = view.next();
    if (node === undefined) return false;
    writer.writeNode(node.path, node.data, view.aclIdOf(node), node);
  }
  return true;
}

/**
 * The digest is that of the tree as it is now, after the last transaction whose effects may be in the file: whoever
 * replays the log up to there has exactly this tree. Without digests nothing is added, so that every version can read
 * the file: see snapshot-format.ts.
 */
function trailerOf(tree: DataTree, { lastZxid }: SnapshotSettings): SnapshotTrailer {
  if (tree.digest === null) return {};
  const zxid = tree.lastProcessedZxid;
  const digest = zxid === NO_ZXID ? EMPTY_DIGEST : { zxid, version: DIGEST_VERSION, digest: tree.digest.value };
  return lastZxid ? { digest, lastProcessedZxid: zxid } : { digest };
}

/** What can't be removed does no harm but for the room that it takes. */
function tryRemove(disk: Disk, path: string): void {
  try {
    if (disk.exists(path)) disk.remove(path);
  } catch (error) {
    ignoreDiskError(error);
  }
}

function ignoreDiskError(error: unknown): void {
  if (!(error instanceof DiskError)) throw error;
}
