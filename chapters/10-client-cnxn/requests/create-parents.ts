/**
 * A create that also creates the missing ancestors. It works upward from the node and stops at the first ancestor that
 * exists, so it needs no permissions above that one.
 *
 * @apache curator.CreateBuilder.creatingParentsIfNeeded
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { parentOf } from '#06-network-protocol/znode/paths.js';
import type { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { type CallOptions, withinLimits } from '#10-client-cnxn/requests/call-limits.js';
import { NO_CHROOT } from '#10-client-cnxn/requests/chroot.js';
import type { ClientRequest } from '#10-client-cnxn/requests/client-request.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { CreateNodeOptions, CreateOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { createRequest } from '#10-client-cnxn/requests/write-requests.js';

/** Submits a create request, and honors the `createParents` option. */
export function submitCreate<T>(
  cnxn: ClientCnxn,
  request: ClientRequest<T>,
  options: CreateNodeOptions & CallOptions,
): Promise<T> {
  if (!options.createParents) return cnxn.submit(request, options);
  const { operation, path = '/' } = request;
  const mode = options.createParents === 'container' ? CreateMode.container : CreateMode.persistent;
  // A sequential create of `/` makes a child of the chroot.
  const serverPath = cnxn.chroot.toServerForCreate(path, options.mode ?? CreateMode.persistent);
  return withinLimits(cnxn.world, { operation, path }, options, async (signal) => {
    // `timeoutMs` also replaces `requestTimeoutMs` for each request.
    const limits = { signal, timeoutMs: options.timeoutMs };
    // The loop repeats if another client, or the server's container cleanup, deletes the new parent first.
    for (;;) {
      try {
        return await cnxn.submit(request, limits);
      } catch (error) {
        if (!hasErrorCode(error, ErrorCode.NoNode)) throw error;
      }
      await createAncestor(cnxn, parentOf(serverPath), { mode, ...limits });
    }
  });
}

/**
 * Creates an empty node and its missing ancestors, unless it exists. The chroot and the nodes above it are always
 * persistent, because other clients rely on them.
 * @param serverPath includes the chroot
 */
export async function createAncestor(
  cnxn: ClientCnxn,
  serverPath: string,
  options: Omit<CreateOptions, 'ttlMs'> & CallOptions,
): Promise<void> {
  const isBelowChroot = serverPath.length > cnxn.chroot.prefix.length;
  const nodeOptions = isBelowChroot ? options : { ...options, mode: CreateMode.persistent };
  const request = createRequest(NO_CHROOT, serverPath, undefined, nodeOptions, cnxn.defaultAcl);
  const path = isBelowChroot ? cnxn.chroot.toClient(serverPath) : '/';
  for (;;) {
    try {
      await cnxn.submit({ ...request, path }, options);
      return;
    } catch (error) {
      if (hasErrorCode(error, ErrorCode.NodeExists)) return;
      if (!hasErrorCode(error, ErrorCode.NoNode) || serverPath === '/') throw error;
    }
    await createAncestor(cnxn, parentOf(serverPath), options);
  }
}
