/**
 * The requests that set a watch that stays, and that take watches away. A server knows one watch of this connection for
 * each path and kind, and the client knows the functions behind it. So while others wait for the same, the server is only
 * asked whether it has the watch, and a function is taken out here.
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

/** As watches are named when they are taken away, with the number of each on the wire. */
const WATCH_TYPES = {
  children: { code: 1, kinds: ['child'] },
  data: { code: 2, kinds: ['data', 'exist'] },
  any: { code: 3, kinds: watchKinds },
  persistent: { code: 4, kinds: ['persistent'] },
  persistentRecursive: { code: 5, kinds: ['persistentRecursive'] },
} as const satisfies Readonly<Record<string, { code: number; kinds: readonly WatchKind[] }>>;

export interface RemoveWatchesOptions extends CallOptions {
  /** Whose watches. Default: those of all functions. */
  readonly watch?: Watcher;
  /** Which of them. Default: any. The last two need a server of 3.9. */
  readonly type?: keyof typeof WATCH_TYPES;
  /** Whether to forget them also when no server can be reached. */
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
  checkOptions('the options of addWatch', options, ADD_WATCH_OPTIONS);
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

/** @throws {OperationError} NoWatcher (as a rejection) when there is no such watch */
export async function removeWatches(cnxn: ClientCnxn, path: string, options: RemoveWatchesOptions): Promise<void> {
  checkOptions('the options of removeWatches', options, REMOVE_WATCHES_OPTIONS);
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
        // Now, and not when the caller hears of it: the next reply may set the same watch again.
        readReply: removeLocally,
      },
      options,
    );
  } catch (error) {
    if (!local || !(error instanceof OperationError) || error.code !== ErrorCode.ConnectionLoss) throw error;
    removeLocally();
  }
}
