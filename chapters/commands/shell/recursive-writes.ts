/**
 * `deleteall` and `setAcl -R`. Unlike the client's `deleteRecursive`, they count their changes, and continue after a
 * node that they cannot change.
 *
 * @apache ZKUtil
 */

import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { childPath } from '#06-network-protocol/znode/paths.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import { listSubtree } from '#10-client-cnxn/requests/recursive-operations.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import type { CommandContext } from '#commands/shell/shell-command.js';
import { walkSubtree } from '#commands/shell/subtree-walk.js';

/** The maximum number of requests in flight. */
const BATCH_SIZE = 1000;

export async function deleteSubtree(context: CommandContext, path: string): Promise<void> {
  const { client, chroot, progress } = context;
  if (path === '/' && chroot === '') throw new CommandLineError('cannot delete the root node');
  const paths = await listReadableSubtree(context, path);
  const notEmptyErrors: unknown[] = [];
  const onError = (error: unknown): void => {
    if (hasErrorCode(error, ErrorCode.NotEmpty)) notEmptyErrors.push(error);
    else if (!hasErrorCode(error, ErrorCode.NoNode)) progress.skip(error);
  };
  while (paths.length > 0) {
    // Start from the end of the list, so that children are deleted before their parents.
    const batch = paths.splice(-BATCH_SIZE).reverse();
    const results = await Promise.allSettled(batch.map((node) => progress.change(() => client.delete(node))));
    for (const result of results) if (result.status === 'rejected') onError(result.reason);
  }
  if (progress.hasSkipped) for (const error of notEmptyErrors) progress.skip(error);
  // Another client has added nodes since the listing.
  else if (notEmptyErrors.length > 0) await deleteSubtree(context, path).catch(ignoreNoNode);
}

/** @returns the number of nodes that it visited */
export async function setSubtreeAcl(
  context: CommandContext,
  path: string,
  acl: readonly ACL[],
  version: number,
): Promise<number> {
  const { client, signal, progress } = context;
  let count = 0;
  for await (const node of walkSubtree(client, path, { signal })) {
    const stat = await progress.change(() => client.setACL(node.path, acl, version)).catch(progress.skip);
    count++;
    if (!node.readError || !stat?.numChildren) continue;
    // The new ACL may allow the listing that the old one refused.
    const listing = await client.getChildren(node.path).catch(progress.skip);
    for (const name of listing?.children ?? []) {
      count += (await setSubtreeAcl(context, childPath(node.path, name), acl, version).catch(progress.skip)) ?? 0;
    }
  }
  return count;
}

/**
 * Lists breadth first, which needs far fewer round trips than `walkSubtree`.
 * @throws {OperationError} (as a rejection) NoAuth if any node is unreadable. As in Apache's shell, nothing is deleted then.
 */
async function listReadableSubtree({ client, signal, progress }: CommandContext, root: string): Promise<string[]> {
  const noAuthErrors: unknown[] = [];
  const paths = await listSubtree(root, async (path) => {
    signal.throwIfAborted();
    try {
      return (await client.getChildren(path)).children;
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.NoAuth)) throw error;
      noAuthErrors.push(error);
      return [];
    }
  });
  const lastError = noAuthErrors.pop();
  for (const error of noAuthErrors) progress.skip(error);
  if (lastError) throw lastError;
  return paths;
}
