/**
 * Assigns worker IDs. A worker claims an ID by creating an ephemeral node named after it, so the ID becomes free again
 * when the worker's session ends.
 *
 * A paused worker may keep using an ID that it has lost, and an ephemeral node cannot prevent that. Anything that must
 * be unique per worker ID therefore needs its own reservation.
 */
import type { Random } from '#00-introduction/world.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { makePath } from '#21-distributed-lock/lock-internals.js';
import { deleteOwnNode } from '#21-distributed-lock/support/delete-own-node.js';

export interface WorkerIdLease {
  readonly number: number;
  /** The ephemeral node that claims the ID. */
  readonly path: string;
  /** Tells that node from a later claim on the same ID, which may even come from the same session. */
  readonly czxid: bigint;
}

/** The delay before retrying when all worker IDs are taken. */
const RETRY_DELAY_MS = 1000;

/**
 * Claims a free worker ID, waiting for one if necessary.
 * @param directory the parent of the ID nodes, created on demand
 * @param count the number of IDs, which range from 0 to `count - 1`
 * @param holder stored in the node, for diagnostics
 * @param avoided IDs to claim only if no other is free
 * @throws {OperationError} for errors such as SessionExpired or NoAuth
 */
export async function acquireWorkerId(
  client: ZooKeeper,
  directory: string,
  count: number,
  holder: string,
  avoided: ReadonlySet<number>,
): Promise<WorkerIdLease> {
  const { clock, log, random } = client.world;
  await withRetry(client, () => client.ensurePath(directory));
  for (;;) {
    const { children } = await withRetry(client, () => client.getChildren(directory));
    const taken = new Set(children.map(Number));
    const free = Array.from({ length: count }, (_, number) => number).filter((number) => !taken.has(number));
    const preferred = free.filter((number) => !avoided.has(number));
    // Pick at random, so that workers that start together do not all race for the same ID.
    const number = pickRandom(preferred.length > 0 ? preferred : free, random);
    if (number !== null) {
      const path = makePath(directory, String(number));
      const czxid = await tryCreateEphemeral(client, path, holder);
      if (czxid !== null) return { number, path, czxid };
    } else {
      log.warn(`all ${count} worker IDs in ${directory} are taken; waiting for a free one`);
      await new Promise<void>((resolve) => {
        clock.schedule(RETRY_DELAY_MS, resolve);
      });
    }
  }
}

/** Frees a worker ID, unless it has already passed to another worker. The end of the session is not an error. */
export async function releaseWorkerId(client: ZooKeeper, { path, czxid }: WorkerIdLease): Promise<void> {
  try {
    await withRetry(client, () => deleteOwnNode(client, path, (stat) => stat.czxid === czxid));
  } catch (error) {
    if (client.status !== 'lost') throw error;
  }
}

const pickRandom = (numbers: readonly number[], random: Random): number | null =>
  numbers.length > 0 ? (numbers[random.integer(numbers.length)] as number) : null;

/** @returns the node's czxid, or null if another session owns it */
async function tryCreateEphemeral(client: ZooKeeper, path: string, holder: string): Promise<bigint | null> {
  let attempts = 0;
  const create = async (): Promise<bigint> => {
    attempts++;
    return (await client.createWithStat(path, holder, { mode: CreateMode.ephemeral })).stat.czxid;
  };
  try {
    return await withRetry(client, create);
  } catch (error) {
    if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
    // An earlier attempt may have succeeded although its reply was lost.
    const stat = attempts > 1 ? await withRetry(client, () => client.exists(path)) : null;
    return stat?.ephemeralOwner === client.sessionId ? stat.czxid : null;
  }
}
