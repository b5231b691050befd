/**
 * Replaces a node atomically, and fences the requests that its previous owner still has in flight.
 *
 * ZooKeeper can make a write conditional on a node's version, but not on its owner, and every new node starts at
 * version 0. The replacement therefore advances the new node past the old one's version.
 */
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { Op } from '#10-client-cnxn/requests/multi-steps.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** Each version costs one step. From here on, the new node starts at 0, which is this many writes from a collision. */
const MAX_VERSION_STEPS = 16;

/** @throws {OperationError} BadVersion or NoNode if the node has changed since its `Stat` was read */
export async function replaceNode(
  session: ZooKeeper,
  { version }: Stat,
  create: Extract<Op, { op: 'create' }>,
  signal: AbortSignal,
): Promise<void> {
  const { path, data = null } = create;
  const remove: Op = { op: 'delete', path, version };
  if (version < MAX_VERSION_STEPS) {
    // Only the last step carries the data, which may be close to the size limit of a request.
    const advance = Array.from({ length: version }, (): Op => ({ op: 'setData', path, data: '' }));
    try {
      await session.multi([remove, { ...create, data: '' }, ...advance, { op: 'setData', path, data }], { signal });
      return;
    } catch (error) {
      // The new node's ACL may forbid all writes.
      if (!hasErrorCode(error, ErrorCode.NoAuth)) throw error;
    }
  }
  await session.multi([remove, create], { signal });
}
