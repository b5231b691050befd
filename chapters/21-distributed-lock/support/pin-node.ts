/**
 * Keeps the server from deleting the node of a counter or a sequence (Zoowalk only). No client can tell a container from
 * a persistent node, but a container stays for as long as it has a child.
 */
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_SESSION } from '#06-network-protocol/ids.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { childPath } from '#06-network-protocol/znode/paths.js';
import { MultiException } from '#10-client-cnxn/client-errors.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** Sorts after every sequence number, so it does not block a Curator lock at the same path. */
const PIN_NAME = 'keep-parent';

/**
 * Adds a persistent child if the node may be a container: the recipes create theirs with a value. Idempotent.
 * @param isDirectory whether the node is known to have had children that are not the recipe's own
 */
export async function pinNode(session: ZooKeeper, path: string, stat: Stat, isDirectory: boolean): Promise<void> {
  const hasHadValue = stat.dataLength > 0 || stat.version > 0;
  if ((hasHadValue && !isDirectory) || stat.ephemeralOwner !== NO_SESSION) return;
  const pin = childPath(path, PIN_NAME);
  // A node that has never had a child may also be a TTL node, which the pin would keep from expiring.
  if (stat.cversion > 0 || !(await allowsTtl(session, pin))) await session.ensurePath(pin);
}

/** Tries to create a TTL node, in a transaction that fails in any case. */
async function allowsTtl(session: ZooKeeper, path: string): Promise<boolean> {
  const create = { op: 'create', path, mode: CreateMode.persistentWithTtl, ttlMs: 1 } as const;
  const error = await session.multi([create, create]).catch((reason: unknown) => reason);
  if (!(error instanceof MultiException)) throw error;
  return !hasErrorCode(error, ErrorCode.Unimplemented);
}
