/**
 * Restores a client's watches after it reconnects. The client sends its watches and the last zxid it saw. Watches on
 * nodes that have changed since then fire immediately, and the rest are registered again, so a change during the
 * disconnect is neither missed nor reported twice.
 *
 * @apache server.DataTree#setWatches
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import type { TreeWatches, Watcher } from '#02-watch/watch-manager.js';
import type { SetWatches, SetWatches2 } from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { EventType } from '#06-network-protocol/event-types.js';
import { zxid } from '#06-network-protocol/ids.js';

/** A missed event does not carry the zxid of the change. */
const UNKNOWN_ZXID = zxid(-1n);

/** The older SetWatches record has only one-shot watches. */
export type SetWatchesRequest = SetWatches & Partial<SetWatches2>;

/**
 * Persistent watches are only registered again. The events that they missed are lost, which clients expect.
 * @throws {KeeperException} MarshallingError if a list or a path is null; the preceding paths have already been
 * processed
 */
export function setWatches(tree: DataTree, watches: TreeWatches, request: SetWatchesRequest, watcher: Watcher): void {
  const relativeZxid = request.relativeZxid;
  const notify = (type: EventType, path: string): void => {
    const node = tree.get(path);
    watcher.process(type, path, UNKNOWN_ZXID, node ? tree.acl(node) : null);
  };
  for (const path of requirePaths(request.dataWatches)) {
    const node = tree.get(path);
    if (!node) notify(EventType.NodeDeleted, path);
    else if (node.mzxid > relativeZxid) notify(EventType.NodeDataChanged, path);
    else watches.data.add(path, watcher);
  }
  for (const path of requirePaths(request.existWatches)) {
    if (tree.get(path)) notify(EventType.NodeCreated, path);
    else watches.data.add(path, watcher);
  }
  for (const path of requirePaths(request.childWatches)) {
    const node = tree.get(path);
    if (!node) notify(EventType.NodeDeleted, path);
    else if (node.pzxid > relativeZxid) notify(EventType.NodeChildrenChanged, path);
    else watches.children.add(path, watcher);
  }
  for (const path of requirePaths(emptyIfAbsent(request.persistentWatches))) watches.addPersistent(path, watcher);
  for (const path of requirePaths(emptyIfAbsent(request.persistentRecursiveWatches)))
    watches.addRecursive(path, watcher);
}

/** A list that the record type lacks counts as empty. */
const emptyIfAbsent = <T>(paths: readonly T[] | null | undefined): readonly T[] | null =>
  paths === undefined ? [] : paths;

function* requirePaths(paths: readonly (string | null)[] | null): Iterable<string> {
  if (paths === null) throw KeeperException.of(ErrorCode.MarshallingError);
  for (const path of paths) {
    if (path === null) throw KeeperException.of(ErrorCode.MarshallingError);
    yield path;
  }
}
