/**
 * Fires the one-shot watches that missed a change between two sessions of a client with `renewSession`.
 *
 * SetWatches finds changes by zxid, which works only within one history. A new session may have reached an ensemble that
 * was wiped or restored from a backup, where a changed node can have a lower zxid than the client has seen. The client
 * therefore also compares each watched node's `Stat` with the one that its watcher has read.
 */
import type { Stat } from '#05-jute/records/data.js';
import type { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { isTransientError } from '#10-client-cnxn/client-errors.js';
import { NO_CHROOT } from '#10-client-cnxn/requests/chroot.js';
import type { ClientRequest } from '#10-client-cnxn/requests/client-request.js';
import { existsRequest } from '#10-client-cnxn/requests/read-requests.js';

/** The maximum number of requests in flight. */
const BATCH_SIZE = 1000;

/** Two histories can reuse a zxid, so the times count too. */
const CHANGES = [
  {
    kind: 'data',
    type: 'NodeDataChanged',
    // Each server has its own mtime for `/zookeeper/config`, whose version is -1.
    describe: ({ ctime, mzxid, mtime, version }: Stat): string => `${ctime} ${mzxid} ${version > 0 && mtime}`,
  },
  {
    kind: 'child',
    type: 'NodeChildrenChanged',
    describe: ({ ctime, pzxid, numChildren }: Stat): string => `${ctime} ${pzxid} ${numChildren}`,
  },
] as const;

/** @returns a function to call on each connection of a new session, which checks the watches that it has taken over */
export function createKeptWatchCheck(cnxn: ClientCnxn): () => Promise<void> {
  const { watches } = cnxn;
  const unchecked = [...new Set([...watches.paths('data'), ...watches.paths('child')])];
  const check = (path: string): Promise<unknown> =>
    cnxn.submit(checkRequest(cnxn, path), { timeoutMs: cnxn.sessionTimeoutMs }).catch((error: unknown) => {
      if (isTransientError(error)) unchecked.push(path);
    });
  return async () => {
    while (unchecked.length > 0 && cnxn.isConnected) await Promise.all(unchecked.splice(-BATCH_SIZE).map(check));
  };
}

/** Compares while the reply is read, so that the event precedes every later result. */
function checkRequest(cnxn: ClientCnxn, serverPath: string): ClientRequest<unknown> {
  const request = existsRequest(NO_CHROOT, serverPath, undefined);
  return {
    ...request,
    path: cnxn.chroot.toClient(serverPath),
    readReply: (archive) => {
      const current = request.readReply(archive) as Stat;
      for (const { kind, type, describe } of CHANGES) {
        const missed = cnxn.watches.take(
          kind,
          serverPath,
          ({ stat }) => !!stat && describe(stat) !== describe(current),
        );
        if (missed.size > 0) cnxn.notifier.notifyWatchers(type, serverPath, missed);
      }
    },
  };
}
