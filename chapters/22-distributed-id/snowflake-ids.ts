/**
 * Ids that a worker makes by itself, out of the time, its number and a counter. ZooKeeper sees to it that no id is made twice,
 * without being asked for each:
 *
 *     /payout/ids/workers/17   ephemeral: who has number 17
 *     /payout/ids/times/17     up to when the number is used up
 *
 * A worker reserves half a minute of its number's time before it makes ids in it. Whoever has the number next begins behind
 * that, whatever the clocks say; and a worker that was stopped, and does not know that its number is somebody else's, can only
 * use what it had reserved.
 */

import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkedPath } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { guaranteedDelete } from '#13-curator/retry-loop.js';
import { makePath } from '#21-distributed-lock/lock-internals.js';
import { IdBlockAllocator, Prefetcher } from '#22-distributed-id/id-block-allocator.js';
import { composeSnowflake, IDS_PER_MS, MAX_WORKERS, tickAt } from '#22-distributed-id/snowflake.js';
import { acquireWorkerId, type WorkerIdLease } from '#22-distributed-id/worker-id.js';
import { aString } from '#runtime/option-validation.js';

/** So much time is reserved at once. Without a server, a worker can make ids for at least half of it. */
const BLOCK_MS = 30_000;
/** So far an id may be ahead of the clock: further than anybody reserves whose clock is right. */
const MAX_AHEAD_MS = 2 * BLOCK_MS;

/** A number, and the time that is reserved for it. */
interface Worker extends WorkerIdLease {
  readonly ticks: IdBlockAllocator;
}

/**
 * Ids that sort by time, from up to 1024 workers, each of which makes up to 4096 in a millisecond, with no request for any of
 * them.
 * @example
 * ```ts
 * const ids = new SnowflakeIds(client, '/payout/ids');
 * const id = await ids.next(); // 261787484160069632n
 * snowflakeText(id); // '03a20e5470011000', which sorts in the same way
 * ```
 */
export class SnowflakeIds implements AsyncDisposable {
  private readonly client: ZooKeeper;
  private readonly path: string;
  private readonly holder: string;
  private readonly prefetcher: Prefetcher<bigint>;
  private worker: Worker | null = null;
  /** Numbers whose time was too far ahead. */
  private readonly avoidedWorkerIds = new Set<number>();

  /**
   * @param path the directory of it all; it is created when it is needed. Whoever deletes it lets ids come again
   * @param holder what stands in the node of its number, for people who look
   * @throws {InvalidArgumentError}
   */
  constructor(client: ZooKeeper, path: string, holder = '') {
    checkArgument('holder', holder, aString);
    this.client = client;
    this.path = checkedPath(path);
    this.holder = holder;
    this.prefetcher = new Prefetcher(client, path, {
      tryNext: () => this.tryNext(),
      isLow: () => this.worker?.ticks.isLow(this.tickRange(this.worker)[0]) === true,
      refill: () => this.refill(),
    });
  }

  /**
   * A new id: higher than all that this object has made since `release`, unless the clock was set back by more than a minute.
   * It waits for a server only for the first one, after a pause, and when there was none for long.
   * @throws {OperationError} RequestTimeout; SessionExpired, when all time that was reserved is used up
   * @throws {AbortError}
   */
  next(limits: CallOptions = {}): Promise<bigint> {
    return this.prefetcher.next(limits);
  }

  /** Lets another worker have the number. The next id takes a new one. */
  async release(): Promise<void> {
    await this.prefetcher.waitForRefill();
    await this.releaseWorkerId();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  private tryNext(): bigint | null {
    const { worker } = this;
    const tick = worker?.ticks.allocate(...this.tickRange(worker)) ?? null;
    return worker && tick !== null ? composeSnowflake(tick, worker.number) : null;
  }

  private async refill(): Promise<void> {
    for (;;) {
      const worker = this.worker ?? (await this.acquireWorker());
      this.worker = worker;
      if (await worker.ticks.reserve(...this.tickRange(worker))) return;
      this.client.world.log.warn(`${worker.path} has made ids in times to come: this one takes another number`);
      this.avoidedWorkerIds.add(worker.number);
      await this.releaseWorkerId();
    }
  }

  private async releaseWorkerId(): Promise<void> {
    const { client, worker } = this;
    this.worker = null;
    try {
      if (worker) await guaranteedDelete(client, worker.path);
    } catch (error) {
      if (client.status !== 'lost') throw error;
    }
  }

  private async acquireWorker(): Promise<Worker> {
    const { client, path, holder, avoidedWorkerIds } = this;
    const number = await acquireWorkerId(client, makePath(path, 'workers'), MAX_WORKERS, holder, avoidedWorkerIds);
    const highWaterMarkPath = makePath(makePath(path, 'times'), String(number.number));
    return { ...number, ticks: new IdBlockAllocator(client, highWaterMarkPath, BLOCK_MS * IDS_PER_MS) };
  }

  /** The lowest and the highest tick that an id may have now. */
  private tickRange({ number }: Worker): [number, number] {
    const { clock } = this.client.world;
    const minTick = tickAt(clock.wallMs());
    // Better an id with a wrong time than none.
    return [
      minTick,
      this.avoidedWorkerIds.has(number) ? Number.POSITIVE_INFINITY : minTick + MAX_AHEAD_MS * IDS_PER_MS,
    ];
  }
}
