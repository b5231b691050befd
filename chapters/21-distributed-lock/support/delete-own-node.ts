/**
 * Deletes a node whose name other clients reuse, such as a claim on a queue item. An unconditional delete could remove
 * the next owner's node, for example when it is retried after a lost reply.
 */
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { readCurrentStat } from '#13-curator/retries/catch-up.js';

/** Idempotent. Does nothing if the node is missing or `isOwn` rejects it. */
export async function deleteOwnNode(session: ZooKeeper, path: string, isOwn: (stat: Stat) => boolean): Promise<void> {
  const stat = await readCurrentStat(session, path);
  if (!stat || !isOwn(stat)) return;
  await session
    .delete(path, stat.version)
    .catch((error: unknown) =>
      hasErrorCode(error, ErrorCode.BadVersion) ? deleteOwnNode(session, path, isOwn) : ignoreNoNode(error),
    );
}
