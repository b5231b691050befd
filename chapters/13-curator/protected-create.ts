/**
 * A create that is safe to retry. If the connection is lost before the reply, the node may or may not exist. For most
 * nodes the client can simply check, but it does not know the name of a sequential node. A lock that retried blindly
 * would wait forever behind its own orphaned node.
 *
 * The name therefore starts with a unique ID, in Curator's format: `_c_<UUID>-lock-0000000007`. After a lost reply, the
 * client looks for that ID among the parent's children.
 *
 * @apache curator.CreateBuilder.withProtection
 */

import type { Random } from '#00-introduction/world.js';
import type { Stat } from '#05-jute/records/data.js';
import { NO_SESSION } from '#06-network-protocol/ids.js';
import { AbortError, OperationError } from '#10-client-cnxn/client-errors.js';
import { withinLimits } from '#10-client-cnxn/requests/call-limits.js';
import { ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import {
  CREATE_NODE_OPTIONS,
  type CreateNodeOptions,
  checkArgument,
  checkOptions,
  type Data,
} from '#10-client-cnxn/requests/request-arguments.js';
import { ANY_VERSION, type ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { trackCleanup } from '#13-curator/retries/cleanups.js';
import { guaranteedDelete, withRetry } from '#13-curator/retries/retry-loop.js';
import { aString } from '#runtime/option-validation.js';

/** Options for `protectedCreate`. */
export interface ProtectedCreateOptions extends CreateNodeOptions {
  /** Cancels the create with an `AbortError`. If the node was created anyway, it is deleted in the background. */
  readonly signal?: AbortSignal | undefined;
  /** Like `signal`, but fails with `RequestTimeout` after this time, including all retries. Default: no timeout. */
  readonly timeoutMs?: number | undefined;
}

/** The node that `protectedCreate` created. */
export interface CreatedNode {
  readonly path: string;
  readonly stat: Stat;
}

/**
 * Creates a node exactly once, retrying across connection losses. Use it for sequential nodes, which a plain retry can
 * duplicate.
 * @param path the path to create; a unique ID is prepended to its last component
 * @returns the actual path and the `Stat` of the node
 * @example
 * ```ts
 * const { path } = await protectedCreate(client, '/queue/job-', 'resize 17', { mode: CreateMode.persistentSequential });
 * // '/queue/_c_5f0c1b8e-9d0a-4c57-8f43-2f6c1c6a0b11-job-0000000000'
 * ```
 * @throws the non-transient errors of `create`. A non-ephemeral node can be left behind only if the client is closed or
 * has lost its last session.
 */
export async function protectedCreate(
  client: ZooKeeper,
  path: string,
  data?: Data,
  options: ProtectedCreateOptions = {},
): Promise<CreatedNode> {
  checkArgument('path', path, aString);
  checkOptions('protectedCreate options', options, CREATE_NODE_OPTIONS);
  if (options.timeoutMs === undefined) return createOnce(client, path, data, options);
  return withinLimits(client.world, { operation: 'protectedCreate', path }, options, (signal) =>
    createOnce(client, path, data, { ...options, signal }),
  );
}

async function createOnce(
  client: ZooKeeper,
  path: string,
  data: Data | undefined,
  options: ProtectedCreateOptions,
): Promise<CreatedNode> {
  const id = `_c_${randomUuid(client.world.random)}-`;
  const parent = path.slice(0, path.lastIndexOf('/'));
  const protectedPath = `${parent}/${id}${path.slice(parent.length + 1)}`;
  const find = (signal?: AbortSignal) => findProtectedNode(client, parent, id, signal);
  let mayExist = false;
  const attempt = async (): Promise<CreatedNode> => {
    const found = mayExist ? await find(options.signal) : null;
    if (found) return found;
    mayExist = false;
    try {
      return await client.createWithStat(protectedPath, data, options);
    } catch (error) {
      mayExist = hasUnknownOutcome(error);
      throw error;
    }
  };
  try {
    return await withRetry(client, attempt, options.signal);
  } catch (error) {
    if (mayExist) void trackCleanup(client, deleteInBackground(client, find));
    throw error;
  }
}

/**
 * Not awaited. It can fail if the session ends, or if the ACL allows the client to create the node but not delete it.
 */
async function deleteInBackground(client: ZooKeeper, find: () => Promise<CreatedNode | null>): Promise<void> {
  try {
    const found = await withRetry(client, find);
    if (found) await guaranteedDelete(client, found.path);
  } catch (error) {
    if (client.status !== 'lost')
      client.world.log.warn('cannot delete the node left by an abandoned protected create', error);
  }
}

async function findProtectedNode(
  client: ZooKeeper,
  parent: string,
  id: string,
  signal: AbortSignal | undefined,
): Promise<CreatedNode | null> {
  const directory = parent || '/';
  // The new server may not yet have applied a create that was sent to the previous one.
  await client.sync(directory, { signal });
  const listing = await client.getChildren(directory, { signal }).catch(ignoreNoNode);
  const name = listing?.children.find((child) => child.startsWith(id));
  if (name === undefined) return null;
  const path = `${parent}/${name}`;
  const stat = await client.exists(path, { signal });
  if (!stat) return null;
  if (!client.willRenew || stat.ephemeralOwner === NO_SESSION || stat.ephemeralOwner === client.sessionId)
    return { path, stat };
  // The node belongs to the client's previous session, which the server is about to expire.
  await client.delete(path, ANY_VERSION, { signal }).catch(ignoreNoNode);
  return null;
}

const hasUnknownOutcome = (error: unknown): boolean =>
  (error instanceof OperationError || error instanceof AbortError) && error.outcome === 'unknown';

/** Returns a random (version 4) UUID. */
export function randomUuid(random: Random): string {
  const digits = Array.from({ length: 32 }, () => random.integer(16).toString(16));
  digits[12] = '4';
  digits[16] = (8 + random.integer(4)).toString(16);
  return digits.join('').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
