/**
 * The Snowflake ID generator. A worker builds IDs locally from a timestamp, its worker ID and a counter. ZooKeeper
 * guarantees their uniqueness without a request per ID:
 *
 *     /payout/ids/workers/17   ephemeral: the current owner of worker ID 17
 *     /payout/ids/times/17     the high-water mark of the timestamps reserved for worker ID 17
 *
 * A worker reserves 30 seconds of timestamps before it uses them. The next owner of the worker ID starts after that
 * range, regardless of its clock. A paused worker that has lost its worker ID without noticing can use only what it had
 * reserved.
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

/** The span of timestamps reserved at a time. A busy worker can keep going for at least half of it without a server. */
const BLOCK_MS = 30_000;
/** How far a timestamp may be ahead of the clock. This is more than a worker with a correct clock ever reserves. */
const MAX_AHEAD_MS = 2 * BLOCK_MS;

/** A worker ID and the timestamps reserved for it. */
interface Worker extends WorkerIdLease {
  readonly ticks: IdBlockAllocator;
}

/**
 * Generates unique 64-bit IDs that sort by time, without a request per ID. Supports up to 1,024 concurrent workers and
 * 4,096 IDs per worker per millisecond. IDs stay unique even if clocks jump or processes pause.
 * @example
 * ```ts
 * const ids = new SnowflakeIds(client, '/payout/ids');
 * const id = await ids.next(); // 261787484160069632n
 * formatSnowflake(id); // '03a20e5470011000', which sorts in the same order
 * ```
 */
export class SnowflakeIds implements AsyncDisposable {
  private readonly client: ZooKeeper;
  private readonly path: string;
  private readonly holder: string;
  private readonly prefetcher: Prefetcher<bigint>;
  private worker: Worker | null = null;
  /** Worker IDs whose high-water mark was too far ahead of the clock. */
  private readonly avoidedWorkerIds = new Set<number>();

  /**
   * @param path the root of the generator's nodes, created on demand. Never delete it: that allows duplicate IDs.
   * @param holder stored in the worker ID's node, for diagnostics
   * @throws {InvalidArgumentError} if an argument is invalid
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
   * Returns a new ID. It is higher than every ID that this object has returned since the last `release`, unless the
   * clock was set back by more than a minute. Waits for the server only on the first call, after an idle period, or
   * during a long outage.
   * @throws {OperationError} RequestTimeout; SessionExpired, but only after the reserved timestamps have run out
   * @throws {AbortError} if `signal` is aborted
   */
  next(limits: CallOptions = {}): Promise<bigint> {
    return this.prefetcher.next(limits);
  }

  /** Releases the worker ID for other processes to use. A later call to `next` acquires a new one. */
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
      this.client.world.log.warn(
        `${worker.path} has reserved timestamps too far ahead of the clock; switching to another worker ID`,
      );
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

  /** The lowest and highest tick that a new ID may have at the current time. */
  private tickRange({ number }: Worker): [number, number] {
    const { clock } = this.client.world;
    const minTick = tickAt(clock.wallMs());
    // An avoided worker ID is used only if no other is free. An inaccurate timestamp is then better than no ID.
    return [
      minTick,
      this.avoidedWorkerIds.has(number) ? Number.POSITIVE_INFINITY : minTick + MAX_AHEAD_MS * IDS_PER_MS,
    ];
  }
}
