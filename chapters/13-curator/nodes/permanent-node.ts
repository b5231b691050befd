/**
 * Keeps the server from deleting a node that holds a recipe's state (Zoowalk only).
 *
 * A node that the recipe has not created may be a container, as the parents of a lock are, and no client can tell a
 * container from a persistent node.
 */
import type { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { replaceNode } from '#13-curator/nodes/replace-node.js';
import { hasErrorCode, ignoreNoNode } from '#13-curator/retries/retry-loop.js';

/** The server deletes only an empty container, so this child makes any directory permanent. */
export const PERMANENT_CHILD = '_keep';

export const permanentChildOf = (path: string): string => `${path === '/' ? '' : path}/${PERMANENT_CHILD}`;

/** Another client, or the server, has changed the node since it was read. */
const CONFLICT_CODES = [ErrorCode.BadVersion, ErrorCode.NodeExists, ErrorCode.NoNode, ErrorCode.NotEmpty];

/**
 * Reads the node of a counter or a sequence. One that has no value yet is first created, or made permanent. Idempotent.
 * @param zero the initial value. Version 0 never has another, so a delayed replacement cannot undo an update.
 */
export async function readPermanentNode(
  session: ZooKeeper,
  path: string,
  zero: Buffer,
  signal?: AbortSignal,
): Promise<{ data: Buffer | null; stat: Stat }> {
  for (;;) {
    const node = await session.getData(path, { signal }).catch(ignoreNoNode);
    if (node?.data?.length) return node;
    try {
      if (!node) {
        await session.ensurePath(path.slice(0, path.lastIndexOf('/')) || '/', { signal });
        await session.create(path, zero, { signal });
      } else if (node.stat.cversion !== 0) {
        await addPermanentChild(session, path, signal);
        return await session.getData(path, { signal });
      } else if (!(await tryReplace(session, path, node.stat, zero, signal))) return node;
    } catch (error) {
      if (!CONFLICT_CODES.some((code) => hasErrorCode(error, code))) throw error;
    }
  }
}

/** @throws {OperationError} NoAuth, or NoNode if the server has already deleted the directory */
export async function addPermanentChild(session: ZooKeeper, path: string, signal?: AbortSignal): Promise<void> {
  await session.create(permanentChildOf(path), '', { signal }).catch((error: unknown) => {
    if (hasErrorCode(error, ErrorCode.NoAuth)) {
      const detail = `${path} may be a container, which only a child can keep; use a path without children`;
      throw new OperationError(ErrorCode.NoAuth, error as OperationError, detail);
    }
    if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
  });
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
