/**
 * The node in which a counter, a sequence or a barrier keeps its state, and which the server must never delete (Zoowalk only).
 *
 * A node that has never had data may be a container, as the parents of a lock are, and no client can tell a container from
 * a persistent node.
 */
import type { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_SESSION } from '#06-network-protocol/ids.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { replaceNode } from '#13-curator/nodes/replace-node.js';
import { readCurrentStat } from '#13-curator/retries/catch-up.js';
import { hasErrorCode, ignoreNoNode } from '#13-curator/retries/retry-loop.js';

/** Another client, or the server, has changed the node since it was read. */
const CONFLICT_CODES = [ErrorCode.BadVersion, ErrorCode.NodeExists, ErrorCode.NoNode, ErrorCode.NotEmpty];

export const isUnwritten = ({ dataLength, version }: Stat): boolean => dataLength === 0 && version === 0;

/** @throws {InvalidArgumentError} if the node may be a container that the server is going to delete */
export function refuseDirectory(path: string, stat: Stat | null): void {
  if (!stat || !isUnwritten(stat) || stat.cversion === 0) return;
  throw new InvalidArgumentError(
    `${path} is a directory, and the server may delete it as an empty container; use another path, or call setData('${path}', '') once if you know that it is persistent`,
  );
}

/**
 * Reads the node of a counter or a sequence, after making sure that it exists and stays. Idempotent.
 * @param zero the initial value. Version 0 never has another, so a delayed replacement cannot undo an update.
 * @throws {InvalidArgumentError} (as a rejection) if the node is a directory
 */
export async function readStateNode(
  session: ZooKeeper,
  path: string,
  zero: Buffer,
  signal?: AbortSignal,
): Promise<{ data: Buffer | null; stat: Stat }> {
  for (;;) {
    const node = await session.getData(path, { signal }).catch(ignoreNoNode);
    if (node && (!isUnwritten(node.stat) || node.stat.ephemeralOwner !== NO_SESSION)) return node;
    try {
      if (!node) {
        await session.ensurePath(path.slice(0, path.lastIndexOf('/')) || '/', { signal });
        await session.create(path, zero, { signal });
      } else if (node.stat.cversion !== 0) refuseDirectory(path, await readCurrentStat(session, path, signal));
      else if (!(await tryReplace(session, path, node.stat, zero, signal))) return node;
    } catch (error) {
      if (!CONFLICT_CODES.some((code) => hasErrorCode(error, code))) throw error;
    }
  }
}

/**
 * Replaces a node that has never had a child with a persistent one that has the same ACL.
 * @returns false if the client lacks a permission, as it does for a node that an administrator has prepared
 */
async function tryReplace(
  session: ZooKeeper,
  path: string,
  stat: Stat,
  data: Buffer,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  try {
    const { acl } = await session.getACL(path, { signal });
    // The server hides the digests from a client without the admin permission.
    if (acl.some(({ id }) => id.id?.endsWith(':x'))) return false;
    await replaceNode(session, stat, { op: 'create', path, data, acl }, signal);
    return true;
  } catch (error) {
    if (hasErrorCode(error, ErrorCode.NoAuth)) return false;
    throw error;
  }
}
