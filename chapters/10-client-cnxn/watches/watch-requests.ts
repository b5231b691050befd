/**
 * The requests that add persistent watches and remove watches. The server keeps one watch per connection, path and
 * kind, which several client-side watchers can share. While other watchers remain, removing one sends only checkWatches
 * and updates the local registry. A persistent watch stays on the server until its path has no watcher of any kind,
 * because the other watchers may rely on it (see server-watches.ts).
 */

import {
  AddWatchRequest,
  CheckWatchesRequest,
  ErrorResponse,
  RemoveWatchesRequest,
  SetWatches2,
} from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { ClientRequest } from '#10-client-cnxn/requests/client-request.js';
import {
  ADD_WATCH_OPTIONS,
  type AddWatchOptions,
  checkedPath,
  checkOptions,
} from '#10-client-cnxn/requests/request-arguments.js';
import type { SessionSource } from '#10-client-cnxn/session/session-source.js';
import { persistentKinds, type WatchKind, watchKinds } from '#10-client-cnxn/watches/client-watch-registry.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { aBoolean, aFunction, type OptionSchema, type OptionValidator } from '#runtime/option-validation.js';

/** The watch types that `removeWatches` accepts, with their wire codes and the registry kinds that they cover. */
const WATCH_TYPES = {
  children: { code: 1, kinds: ['child'] },
  data: { code: 2, kinds: ['data', 'exist'] },
  any: { code: 3, kinds: watchKinds },
  persistent: { code: 4, kinds: ['persistent'] },
  persistentRecursive: { code: 5, kinds: ['persistentRecursive'] },
} as const satisfies Readonly<Record<string, { code: number; kinds: readonly WatchKind[] }>>;

/** Options for `removeWatches`. */
export interface RemoveWatchesOptions extends CallOptions {
  /** The watcher to remove. Default: all watchers on the path. */
  readonly watch?: Watcher;
  /** The type of watch to remove. Default: `any`. */
  readonly type?: keyof typeof WATCH_TYPES;
  /** Whether to remove the watches on the client even if no server is reachable. Default: false. */
  readonly local?: boolean;
}

const WATCH_TYPE_OPTION: OptionValidator = {
  expected: `one of ${Object.keys(WATCH_TYPES).join(', ')}`,
  matches: (value) => typeof value === 'string' && Object.hasOwn(WATCH_TYPES, value),
};
const REMOVE_WATCHES_OPTIONS: OptionSchema<RemoveWatchesOptions> = {
  watch: aFunction,
  type: WATCH_TYPE_OPTION,
  local: aBoolean,
  ...CALL_OPTIONS,
};

export function addWatchRequest(
  { cnxn, renews }: SessionSource,
  path: string,
  options: AddWatchOptions,
): ClientRequest<void> {
  checkOptions('addWatch options', options, ADD_WATCH_OPTIONS);
  const { watch: watcher, recursive = false } = options;
  const serverPath = cnxn.chroot.toServer(checkedPath(path));
  const { watches } = cnxn;
  releaseUnusedWatches(cnxn);
  // addWatch would narrow a recursive watch before 3.9. SetWatches2 sets both modes in one step, the wider one last.
  const needsBothModes = (): boolean => !recursive && watches.server.isRecursive(serverPath);
  let setsBothModes = false;
  return {
    // A getter, because the answer depends on the requests that are sent before this one.
    get type() {
      return needsBothModes() ? OpCode.setWatches2 : OpCode.addWatch;
    },
    operation: 'addWatch',
    path,
    watch: { kind: recursive ? 'persistentRecursive' : 'persistent', path: serverPath, watcher, isKept: renews },
    writeBody: (archive) => {
      setsBothModes = needsBothModes();
      if (setsBothModes) SetWatches2.write(archive, bothModes(serverPath));
      else AddWatchRequest.write(archive, { path: serverPath, mode: recursive ? 1 : 0 });
      watches.server.add(serverPath, recursive);
    },
    readReply: (archive) => void (setsBothModes || ErrorResponse.read(archive)),
    onRefused: (code) => {
      if (!watches.has(persistentKinds, serverPath)) watches.server.delete(serverPath, code);
    },
  };
}

/** @throws {OperationError} NoWatcher (as a rejection) if no watch matches */
export async function removeWatches(source: SessionSource, path: string, options: RemoveWatchesOptions): Promise<void> {
  checkOptions('removeWatches options', options, REMOVE_WATCHES_OPTIONS);
  const { watch: watcher, type = 'any', local = false } = options;
  const { kinds } = WATCH_TYPES[type];
  const { cnxn } = source;
  const serverPath = cnxn.chroot.toServer(checkedPath(path));
  const failed = { operation: 'removeWatches', path, isSent: false, outcome: 'notDone' } as const;
  if (!cnxn.watches.has(kinds, serverPath, watcher)) throw new OperationError(ErrorCode.NoWatcher, failed);
  releaseUnusedWatches(cnxn);
  const removeLocally = (): void => source.cnxn.notifier.removeLocalWatches(kinds, serverPath, watcher);
  const { code, isShared } = planRemoval(cnxn, serverPath, type, watcher);
  // Remove the watch when the reply is read, not when the call settles: the next reply may register it again.
  const readReply = (): void => {
    removeLocally();
    // The watchers that shared the server's watch may have been removed in the meantime.
    if (isShared) void releaseServerWatch(cnxn, serverPath);
  };
  try {
    await cnxn.submit({ ...removalRequest(cnxn, serverPath, code, isShared), path, readReply }, options);
  } catch (error) {
    if (!local || !source.isInterruption(error)) throw error;
    removeLocally();
    void releaseServerWatch(source.cnxn, serverPath);
  }
}

/** @returns the watch type to send, and whether the server's watch must stay because other watchers need it */
function planRemoval(
  { watches }: ClientCnxn,
  path: string,
  type: keyof typeof WATCH_TYPES,
  watcher: Watcher | undefined,
): { code: number; isShared: boolean } {
  const { code, kinds }: { code: number; kinds: readonly WatchKind[] } = WATCH_TYPES[type];
  const hasOtherWatcher = watcher !== undefined && watches.hasOther(kinds, path, watcher);
  if (type === 'any' || !(watches.server.has(path) || watches.hasPending(path))) {
    return { code, isShared: hasOtherWatcher };
  }
  // Before 3.9, removing one type also removes a persistent watch, and the two persistent types are unknown.
  const otherKinds = watchKinds.filter((kind) => !kinds.includes(kind));
  const isShared = hasOtherWatcher || watches.hasPending(path) || watches.has(otherKinds, path);
  return { code: WATCH_TYPES.any.code, isShared };
}

function removalRequest({ watches }: ClientCnxn, path: string, type: number, isShared: boolean): ClientRequest<void> {
  return {
    type: isShared ? OpCode.checkWatches : OpCode.removeWatches,
    operation: 'removeWatches',
    writeBody: (archive) => {
      (isShared ? CheckWatchesRequest : RemoveWatchesRequest).write(archive, { path, type });
      if (!isShared) watches.server.delete(path);
    },
    readReply: () => {},
    onRefused: () => {
      if (watches.has(persistentKinds, path)) watches.server.add(path, watches.has(['persistentRecursive'], path));
    },
  };
}

function releaseUnusedWatches(cnxn: ClientCnxn): void {
  cnxn.watches.onUnused = (path) => void releaseServerWatch(cnxn, path);
}

/** Removes the server's watches on a path if it has no watchers. A lost connection removes them too. */
async function releaseServerWatch(cnxn: ClientCnxn, path: string): Promise<void> {
  // The caller is in the middle of processing a reply or an event.
  await Promise.resolve();
  if (cnxn.keeperState === 'Disconnected' || !cnxn.watches.isUnused(path)) return;
  await cnxn.submit(removalRequest(cnxn, path, WATCH_TYPES.any.code, false)).catch(({ code }: OperationError) => {
    if (code === ErrorCode.ThrottledOp) void releaseServerWatch(cnxn, path);
  });
}

function bothModes(path: string): SetWatches2 {
  const oneShot = { relativeZxid: NO_ZXID, dataWatches: [], existWatches: [], childWatches: [] };
  return { ...oneShot, persistentWatches: [path], persistentRecursiveWatches: [path] };
}
