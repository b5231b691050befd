/** The operations that manage watches. */
import { setWatches as restoreWatches } from '#02-watch/set-watches.js';
import { WatcherType } from '#02-watch/watch-manager.js';
import {
  AddWatchRequest,
  CheckWatchesRequest,
  ErrorResponse,
  RemoveWatchesRequest,
  SetWatches,
  SetWatches2,
} from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ReadOperation } from '#12-request-processors/operations/operation.js';

const ADD_PERSISTENT = 0;
const ADD_PERSISTENT_RECURSIVE = 1;

/**
 * Restores the watches that a reconnecting client had on its previous connection. Apache's clients ignore the reply, so
 * Zoowalk never throttles this request.
 */
export const setWatches: ReadOperation<SetWatches> = {
  kind: 'read',
  opcode: OpCode.setWatches,
  isNeverThrottled: true,
  decode: SetWatches.read,
  beforeReply: ({ tree, watches }, request, { watcher }) => restoreWatches(tree, watches, request, watcher),
  writeReply() {},
};

export const setWatches2: ReadOperation<SetWatches2> = {
  kind: 'read',
  opcode: OpCode.setWatches2,
  isNeverThrottled: true,
  decode: SetWatches2.read,
  beforeReply: ({ tree, watches }, request, { watcher }) => restoreWatches(tree, watches, request, watcher),
  writeReply() {},
};

/**
 * The node does not have to exist or be readable. Events for nodes that the client may not read are filtered out on
 * delivery.
 */
export const addWatch: ReadOperation<AddWatchRequest> = {
  kind: 'read',
  opcode: OpCode.addWatch,
  decode: AddWatchRequest.read,
  writeReply({ watches }, request, reply, { watcher }) {
    const { path, mode } = request;
    const isPersistent = mode === ADD_PERSISTENT;
    if (!isPersistent && mode !== ADD_PERSISTENT_RECURSIVE) throw KeeperException.of(ErrorCode.MarshallingError);
    // Apache's server accepts a null path, so treat it as a no-op.
    if (path !== null && isPersistent) watches.addPersistent(path, watcher);
    else if (path !== null) watches.addRecursive(path, watcher);
    ErrorResponse.write(reply, { err: ErrorCode.OK });
  },
};

export const checkWatches: ReadOperation<CheckWatchesRequest> = {
  kind: 'read',
  opcode: OpCode.checkWatches,
  decode: CheckWatchesRequest.read,
  writeReply({ watches }, request, _reply, { watcher }) {
    const { path } = request;
    const hasWatch = path !== null && watches.contains(path, watcherType(request.type), watcher);
    if (!hasWatch) throw KeeperException.of(ErrorCode.NoWatcher);
  },
};

export const removeWatches: ReadOperation<RemoveWatchesRequest> = {
  kind: 'read',
  opcode: OpCode.removeWatches,
  decode: RemoveWatchesRequest.read,
  writeReply({ watches }, request, _reply, { watcher }) {
    const { path } = request;
    const wasRemoved = path !== null && watches.remove(path, watcherType(request.type), watcher);
    if (!wasRemoved) throw KeeperException.of(ErrorCode.NoWatcher);
  },
};

const watcherTypes: ReadonlySet<number> = new Set(Object.values(WatcherType));

function watcherType(type: number): WatcherType {
  if (!watcherTypes.has(type)) throw KeeperException.of(ErrorCode.MarshallingError);
  return type as WatcherType;
}
