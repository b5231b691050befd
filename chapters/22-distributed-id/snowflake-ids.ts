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

import { CALL_OPTIONS, type CallOptions, pickLimits } from '#10-client-cnxn/requests/call-limits.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { makePath } from '#21-distributed-lock/lock-internals.js';
import { Recipe } from '#21-distributed-lock/support/recipe.js';
import { parseOptions, RECIPE_OPTIONS, type RecipeOptions } from '#21-distributed-lock/support/recipe-options.js';
import { abortable, waitForCleanup } from '#21-distributed-lock/support/run-with-limits.js';
import { IdBlockAllocator, Prefetcher } from '#22-distributed-id/id-block-allocator.js';
import { composeSnowflake, IDS_PER_MS, MAX_WORKERS, tickAt } from '#22-distributed-id/snowflake.js';
import { acquireWorkerId, releaseWorkerId, type WorkerIdLease } from '#22-distributed-id/worker-id.js';
import { aString, type OptionSchema } from '#runtime/option-validation.js';

/** Options for `SnowflakeIds`. */
export interface SnowflakeOptions extends RecipeOptions {
  /** Stored in the worker ID's node, for diagnostics. Default: an empty string. */
  readonly holder?: string;
}

const SNOWFLAKE_OPTIONS: OptionSchema<SnowflakeOptions> = { holder: aString, ...RECIPE_OPTIONS };

/** The span of timestamps reserved at a time. A busy worker can keep going for at least half of it without a server. */
const BLOCK_MS = 30_000;
/** How far a timestamp may be ahead of the clock. This is more than a worker with a correct clock ever reserves. */
const MAX_AHEAD_MS = 2 * BLOCK_MS;
/** After a larger step back, the timestamps follow the clock, although the IDs then decrease. */
const MAX_CLOCK_STEP_MS = 60_000;

/** A worker ID and the timestamps reserved for it. */
interface Worker extends WorkerIdLease {
  readonly ticks: IdBlockAllocator;
  /** The session that owns the worker ID. */
  readonly session: ZooKeeper;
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
  private readonly recipe: Recipe;
  private readonly holder: string;
  private readonly prefetcher: Prefetcher<bigint>;
  private worker: Worker | null = null;
  private lastTick = 0;
  /** The lowest tick that sorts after the IDs of this object's earlier worker IDs. */
  private firstTick = 0;
  /** The highest reading of the clock, from which a step back is measured. */
  private clockTick = 0;
  /** Worker IDs whose high-water mark was too far ahead of the clock. */
  private readonly avoidedWorkerIds = new Set<number>();

  /**
   * @param path the root of the generator's nodes, created on demand. Never delete it: that allows duplicate IDs.
   * @param options a string stands for `{ holder }`
   * @throws {InvalidArgumentError} if an argument is invalid
   */
  constructor(client: ZooKeeper, path: string, options: SnowflakeOptions | string = {}) {
    const parsed = parseOptions('SnowflakeIds', options, 'holder', SNOWFLAKE_OPTIONS);
    this.recipe = new Recipe(client, path, parsed);
    this.holder = parsed.holder ?? '';
    this.prefetcher = new Prefetcher(client, path, {
      tryNext: () => this.tryNext(),
      isLow: () => this.needsRefill(),
      refill: () => this.recipe.repeat((session) => this.refill(session)),
    });
  }

  /**
   * Returns a new ID. It is higher than every ID that this object has returned since the last `release`, unless the
   * clock was set back by more than a minute. Waits for the server only on the first call, after an idle period, or
   * during a long outage. A renewing client leases a worker ID in its new session in the background.
   * @throws {OperationError} RequestTimeout; SessionExpired, but only after the reserved timestamps have run out
   * @throws {AbortError} if `signal` is aborted
   */
  next(limits: CallOptions = {}): Promise<bigint> {
    return this.prefetcher.next(limits);
  }

  /**
   * Releases the worker ID for other processes to use. A later call to `next` acquires a new one. Resolves once the
   * worker ID is free or the session is lost.
   * @param options limit only the wait. The release continues in the background.
   * @throws {OperationError} RequestTimeout
   * @throws {AbortError} if `signal` is aborted
   */
  async release(options: CallOptions = {}): Promise<void> {
    const limits = pickLimits(options);
    checkOptions('the options of release', limits, CALL_OPTIONS);
    this.forgetOrder();
    const released = this.prefetcher.waitForRefill().then(() => this.releaseWorker());
    // A refill waits for the next session of a renewing client, but the worker ID goes away with this one.
    const { lost } = this.recipe.client;
    await waitForCleanup(this.recipe, 'release', limits, abortable(released, lost)).catch((error: unknown) => {
      if (!lost.aborted || error !== lost.reason) throw error;
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  private tryNext(): bigint | null {
    const { worker } = this;
    const tick = worker?.ticks.allocate(...this.tickRange(worker)) ?? null;
    if (!worker || tick === null) return null;
    this.lastTick = tick;
    return composeSnowflake(tick, worker.number);
  }

  private needsRefill(): boolean {
    const { worker, recipe } = this;
    if (!worker) return false;
    return worker.session.sessionId !== recipe.client.sessionId || worker.ticks.isLow(this.tickRange(worker)[0]);
  }

  private async refill(session: ZooKeeper): Promise<void> {
    for (;;) {
      const worker =
        this.worker?.session.sessionId === session.sessionId ? this.worker : await this.leaseWorker(session);
      if (await worker.ticks.reserve(...this.tickRange(worker))) return;
      session.world.log.warn(
        `${worker.path} has reserved timestamps too far ahead of the clock; switching to another worker ID`,
      );
      this.avoidedWorkerIds.add(worker.number);
      await this.releaseWorker();
    }
  }

  private async releaseWorker(): Promise<void> {
    const { worker } = this;
    this.worker = null;
    if (worker) await releaseWorkerId(worker.session, worker);
  }

  private async leaseWorker(session: ZooKeeper): Promise<Worker> {
    const { recipe, holder, avoidedWorkerIds } = this;
    const lease = await acquireWorkerId(
      session,
      makePath(recipe.path, 'workers'),
      MAX_WORKERS,
      holder,
      avoidedWorkerIds,
    );
    const highWaterMarkPath = makePath(makePath(recipe.path, 'times'), String(lease.number));
    const ticks = new IdBlockAllocator(session, highWaterMarkPath, BLOCK_MS * IDS_PER_MS);
    // The new worker ID may be lower, so start in a later millisecond.
    this.firstTick = (Math.floor(this.lastTick / IDS_PER_MS) + 1) * IDS_PER_MS;
    this.worker = { ...lease, ticks, session };
    return this.worker;
  }

  /** Allows the next ID to be lower than the last. */
  private forgetOrder(): void {
    this.lastTick = 0;
    this.firstTick = 0;
    this.clockTick = 0;
  }

  /** The lowest and highest tick that a new ID may have at the current time. */
  private tickRange({ number }: Worker): [number, number] {
    const nowTick = tickAt(this.recipe.client.world.clock.wallMs());
    if (nowTick < this.clockTick - MAX_CLOCK_STEP_MS * IDS_PER_MS) this.forgetOrder();
    this.clockTick = Math.max(this.clockTick, nowTick);
    const minTick = Math.max(nowTick, this.firstTick);
    // An avoided worker ID is used only if no other is free. An inaccurate timestamp is then better than no ID.
    if (this.avoidedWorkerIds.has(number)) return [minTick, Number.POSITIVE_INFINITY];
    // The IDs can be further ahead already, after a step of the clock or on an avoided worker ID.
    return [minTick, Math.max(nowTick + MAX_AHEAD_MS * IDS_PER_MS, this.lastTick + 2 * IDS_PER_MS)];
  }
}
