/**
 * The recursive operations `ensurePath` and `deleteRecursive`. The protocol has no such requests, so each is a series
 * of ordinary ones. They are not atomic: other clients can see intermediate states and modify the same nodes, and both
 * functions tolerate that.
 *
 * @apache ZKUtil
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { childPath } from '#06-network-protocol/znode/paths.js';
import type { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { createAncestor } from '#10-client-cnxn/requests/create-parents.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import { existsRequest, getChildrenRequest } from '#10-client-cnxn/requests/read-requests.js';
import {
  type CreateOptions,
  checkCreate,
  checkedAcl,
  checkedPath,
} from '#10-client-cnxn/requests/request-arguments.js';
import { createRequest, deleteRequest } from '#10-client-cnxn/requests/write-requests.js';

/** The maximum number of requests in flight. */
const BATCH_SIZE = 1000;

export async function ensurePath(cnxn: ClientCnxn, path: string, options: CreateOptions & CallOptions): Promise<void> {
  // An invalid option must fail whether or not the path exists.
  checkCreate(path, options);
  if (options.acl !== undefined) checkedAcl(options.acl);
  if (await cnxn.submit(existsRequest(cnxn.chroot, path, undefined), options)) return;
  const { chroot, defaultAcl } = cnxn;
  const names = path.split('/').slice(1);
  const prefixes = names.map((_, last) => `/${names.slice(0, last + 1).join('/')}`);
  // The server would delete a container or a TTL node together with any data that others have put there.
  const { mode: _mode, ttlMs: _ttlMs, ...ancestorOptions } = options;
  const create = (prefix: string): Promise<string> => {
    const nodeOptions = prefix === path && path !== '/' ? options : ancestorOptions;
    return cnxn.submit(createRequest(chroot, prefix, undefined, nodeOptions, defaultAcl), options);
  };
  // The creates can be pipelined, because the server executes them in order.
  const results = await Promise.allSettled(prefixes.map(create));
  const errors = results.map((result) => (result.status === 'rejected' ? result.reason : null));
  if (chroot.prefix !== '' && hasErrorCode(errors[0], ErrorCode.NoNode)) {
    await createAncestor(cnxn, chroot.prefix, ancestorOptions);
    return ensurePath(cnxn, path, options);
  }
  const pathExists = errors.at(-1) === null || hasErrorCode(errors.at(-1), ErrorCode.NodeExists);
  // The first error is the cause of the later ones.
  if (!pathExists) throw errors.find((error) => error !== null && !hasErrorCode(error, ErrorCode.NodeExists));
}

export async function deleteRecursive(cnxn: ClientCnxn, path: string, limits?: CallOptions): Promise<void> {
  if (cnxn.chroot.toServer(checkedPath(path)) === '/') throw new InvalidArgumentError('cannot delete the root node');
  const paths = await listSubtree(path, async (parent) => {
    const { children } = await cnxn.submit(getChildrenRequest(cnxn.chroot, parent, undefined), limits);
    return children;
  });
  let hasNewChildren = false;
  while (paths.length > 0) {
    // Start from the end of the list, so that children are deleted before their parents.
    const batch = paths.splice(-BATCH_SIZE).reverse();
    const deletions = batch.map((nodePath) => cnxn.submit(deleteRequest(cnxn.chroot, nodePath, -1), limits));
    for (const result of await Promise.allSettled(deletions)) {
      if (result.status === 'fulfilled' || hasErrorCode(result.reason, ErrorCode.NoNode)) continue;
      if (!hasErrorCode(result.reason, ErrorCode.NotEmpty)) throw result.reason;
      hasNewChildren = true;
    }
  }
  if (hasNewChildren) await deleteRecursive(cnxn, path, limits).catch(ignoreNoNode);
}

/**
 * Lists a subtree in breadth-first order, and skips the descendants that are deleted meanwhile.
 * @param listChildren returns the names of a node's children
 */
export async function listSubtree(root: string, listChildren: (path: string) => Promise<string[]>): Promise<string[]> {
  const listPaths = async (path: string): Promise<string[]> =>
    (await listChildren(path)).map((name) => childPath(path, name));
  const paths = [root, ...(await listPaths(root))];
  for (let visited = 1; visited < paths.length;) {
    const batch = paths.slice(visited, visited + BATCH_SIZE);
    visited += batch.length;
    for (const childPaths of await Promise.all(batch.map((path) => listPaths(path).catch(ignoreNoNode)))) {
      for (const child of childPaths ?? []) paths.push(child);
    }
  }
  return paths;
}
