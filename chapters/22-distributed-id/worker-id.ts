/**
 * Numbers for workers, each for one at a time: an ephemeral node with the number as its name. When its worker is gone, somebody
 * else can have it.
 *
 * A worker that was stopped may go on with a number that is no longer its own, and no node can prevent that. So whatever must
 * not happen twice under a number has to be reserved by somebody else than this.
 */
import type { Random } from '#00-introduction/world.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { retry } from '#13-curator/retry.js';
import { hasErrorCode, withRetry } from '#13-curator/retry-loop.js';
import { makePath } from '#21-distributed-lock/lock-internals.js';

export interface WorkerIdLease {
  readonly number: number;
  /** The node that stands for it. */
  readonly path: string;
}

/** Then it is tried again when all are taken. */
const RETRY_DELAY_MS = 1000;

/**
 * Takes a free number; when there is none, it waits.
 * @param directory of the nodes; it is created when it is needed
 * @param count the numbers are from 0 up to, not including, this one
 * @param holder what stands in the node, for people who look
 * @param avoided is only taken when no other is free
 * @throws {OperationError} SessionExpired, NoAuth and the like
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
    // At random, lest all who start together want the same.
    const number = pickRandom(preferred.length > 0 ? preferred : free, random);
    if (number !== null) {
      const path = makePath(directory, String(number));
      if (await tryCreateEphemeral(client, path, holder)) return { number, path };
    } else {
      log.warn(`all ${count} numbers in ${directory} are taken: it waits for one`);
      await new Promise<void>((resolve) => {
        clock.schedule(RETRY_DELAY_MS, resolve);
      });
    }
  }
}

const pickRandom = (numbers: readonly number[], random: Random): number | null =>
  numbers.length > 0 ? (numbers[random.integer(numbers.length)] as number) : null;

/** @returns false when somebody else has it */
async function tryCreateEphemeral(client: ZooKeeper, path: string, holder: string): Promise<boolean> {
  const find = async () => {
    const stat = await client.exists(path);
    return stat?.ephemeralOwner === client.sessionId ? { result: path } : null;
  };
  try {
    await retry(client, () => client.create(path, holder, { mode: CreateMode.ephemeral }), { find });
    return true;
  } catch (error) {
    if (hasErrorCode(error, ErrorCode.NodeExists)) return false;
    throw error;
  }
}
