/**
 * A create that is not made twice. When the connection breaks before the answer, the node may be there or not. For most
 * nodes one looks; but of a sequential one nobody knows the name. A lock would wait for ever behind a node that is its own.
 *
 * So the name begins with an id that nobody else has, in Curator's form: `_c_<UUID>-lock-0000000007`. Who has no answer
 * looks for the id among the children.
 *
 * @apache curator.CreateBuilder.withProtection
 */

import type { Random } from '#00-introduction/world.js';
import type { Stat } from '#05-jute/records/data.js';
import { AbortError, OperationError } from '#10-client-cnxn/client-errors.js';
import { type CreateOptions, checkArgument, type Data } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { guaranteedDelete, withRetry } from '#13-curator/retry-loop.js';
import { aString } from '#runtime/option-validation.js';

export interface ProtectedCreateOptions extends CreateOptions {
  /** Gives it up when it is aborted. What was created all the same is deleted, as soon as that is possible. */
  readonly signal?: AbortSignal | undefined;
}

export interface CreatedNode {
  readonly path: string;
  readonly stat: Stat;
}

/**
 * Creates a node once, however often the connection breaks meanwhile.
 * @param path its last name gets the id in front
 * @returns the node, as it is called now
 * @example
 * ```ts
 * const { path } = await protectedCreate(client, '/queue/job-', 'resize 17', { mode: CreateMode.persistentSequential });
 * // '/queue/_c_5f0c1b8e-9d0a-4c57-8f43-2f6c1c6a0b11-job-0000000000'
 * ```
 * @throws what `create` is rejected with, other than for a reason that passes. Only when the session is lost, or the client
 *         closed, may a node remain that is not ephemeral
 */
export async function protectedCreate(
  client: ZooKeeper,
  path: string,
  data?: Data,
  options: ProtectedCreateOptions = {},
): Promise<CreatedNode> {
  checkArgument('path', path, aString);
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
    if (mayExist) void deleteInBackground(client, find);
    throw error;
  }
}

/** Nobody waits for it. It fails when the session is over, or where the program may not delete what it may create. */
async function deleteInBackground(client: ZooKeeper, find: () => Promise<CreatedNode | null>): Promise<void> {
  try {
    const found = await withRetry(client, find);
    if (found) await guaranteedDelete(client, found.path);
  } catch (error) {
    if (client.status !== 'lost') client.world.log.warn('a node that nobody wants could not be deleted', error);
  }
}

async function findProtectedNode(
  client: ZooKeeper,
  parent: string,
  id: string,
  signal: AbortSignal | undefined,
): Promise<CreatedNode | null> {
  const directory = parent || '/';
  // The new server may not have yet what the old one was about to do.
  await client.sync(directory, { signal });
  const { children } = await client.getChildren(directory, { signal });
  const name = children.find((child) => child.startsWith(id));
  if (name === undefined) return null;
  const path = `${parent}/${name}`;
  const stat = await client.exists(path, { signal });
  return stat && { path, stat };
}

const hasUnknownOutcome = (error: unknown): boolean =>
  (error instanceof OperationError || error instanceof AbortError) && error.outcome === 'unknown';

/** A random one: version 4. */
export function randomUuid(random: Random): string {
  const digits = Array.from({ length: 32 }, () => random.integer(16).toString(16));
  digits[12] = '4';
  digits[16] = (8 + random.integer(4)).toString(16);
  return digits.join('').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
