/**
 * The requests that add persistent watches and remove watches. The server keeps one watch per connection, path and
 * kind, which several client-side watchers can share. While other watchers remain, removing one sends only checkWatches
 * and updates the local registry.
 */

import { AddWatchRequest, CheckWatchesRequest, ErrorResponse, RemoveWatchesRequest } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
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
import { type WatchKind, watchKinds } from '#10-client-cnxn/watches/client-watch-registry.js';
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
  /** The type of watch to remove. `persistent` and `persistentRecursive` need a 3.9 server. Default: `any`. */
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

export function addWatchRequest(cnxn: ClientCnxn, path: string, options: AddWatchOptions): ClientRequest<void> {
  checkOptions('addWatch options', options, ADD_WATCH_OPTIONS);
  const { watch: watcher, recursive = false } = options;
  const serverPath = cnxn.chroot.toServer(checkedPath(path));
  return {
    type: OpCode.addWatch,
    operation: 'addWatch',
    path,
    watch: { kind: recursive ? 'persistentRecursive' : 'persistent', path: serverPath, watcher },
    writeBody: (archive) => AddWatchRequest.write(archive, { path: serverPath, mode: recursive ? 1 : 0 }),
    readReply: (archive) => void ErrorResponse.read(archive),
  };
}

/** @throws {OperationError} NoWatcher (as a rejection) if no watch matches */
export async function removeWatches(cnxn: ClientCnxn, path: string, options: RemoveWatchesOptions): Promise<void> {
  checkOptions('removeWatches options', options, REMOVE_WATCHES_OPTIONS);
  const { watch: watcher, type = 'any', local = false } = options;
  const { code, kinds } = WATCH_TYPES[type];
  const serverPath = cnxn.chroot.toServer(checkedPath(path));
  const failed = { operation: 'removeWatches', path, isSent: false, outcome: 'notDone' } as const;
  if (!cnxn.watches.has(kinds, serverPath, watcher)) throw new OperationError(ErrorCode.NoWatcher, failed);
  const request = { path: serverPath, type: code };
  const isLastWatcher = !watcher || !cnxn.watches.hasOther(kinds, serverPath, watcher);
  const removeLocally = (): void => cnxn.removeLocalWatches(kinds, serverPath, watcher);
  try {
    await cnxn.submit(
      {
        type: isLastWatcher ? OpCode.removeWatches : OpCode.checkWatches,
        operation: failed.operation,
        path,
        writeBody: (archive) => (isLastWatcher ? RemoveWatchesRequest : CheckWatchesRequest).write(archive, request),
        // Remove the watch when the reply is read, not when the call settles: the next reply may register it again.
        readReply: removeLocally,
      },
      options,
    );
  } catch (error) {
    if (!local || !(error instanceof OperationError) || error.code !== ErrorCode.ConnectionLoss) throw error;
    removeLocally();
  }
}
