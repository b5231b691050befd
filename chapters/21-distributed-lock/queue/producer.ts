/**
 * Adds items to a queue without exceeding its capacity. Concurrent puts through one producer are written in call order,
 * in batches, with one batch in flight at a time.
 *
 * Invariant: with `maxItems`, every batch increments the version of `entries` and is conditional on the version that
 * was read together with the item count. No other batch can then have been added since the count was read.
 */
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { Op } from '#10-client-cnxn/requests/multi-steps.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { catchUp } from '#13-curator/retries/catch-up.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { sleep } from '#13-curator/retry.js';
import { claimsPath, entriesPath, type NewEntry } from '#21-distributed-lock/queue/layout.js';
import { ReadAhead } from '#21-distributed-lock/support/read-ahead.js';
import type { Recipe } from '#21-distributed-lock/support/recipe.js';
import { abortable, type WriteStatus } from '#21-distributed-lock/support/run-with-limits.js';
import { writeOnce } from '#21-distributed-lock/support/write-once.js';

const DEFAULT_MAX_ITEMS = 10_000;
const MAX_BATCH_ITEMS = 100;
/** Far below the limit on a request's size, so that an item that is too large fails alone. */
const MAX_BATCH_BYTES = 64 * 1024;
const MAX_CONFLICT_BACKOFF_MS = 250;

interface PendingPut {
  readonly entry: NewEntry;
  readonly writeStatus: WriteStatus;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class QueueProducer {
  private readonly recipe: Recipe;
  private readonly entries: string;
  private readonly maxItems: number | undefined;
  /** The puts whose callers are still waiting, in call order. */
  private readonly pending = new Set<PendingPut>();
  /** The puts that are being written; empty while the producer waits for capacity. */
  private batch: readonly PendingPut[] = [];
  /** Stops the work on the next batch. Null while the producer is idle. */
  private controller: AbortController | null = null;
  /** The `onBlocked` callbacks of the pending puts that have not had to wait for capacity yet. */
  private readonly unblocked = new Set<() => void>();
  private isWaitingForCapacity = false;
  private readonly readAhead = new ReadAhead<Stat | null>();

  constructor(recipe: Recipe, maxItems: number | undefined) {
    this.recipe = recipe;
    this.entries = entriesPath(recipe.path);
    this.maxItems = maxItems;
  }

  /** @param onBlocked called if the put has to wait for capacity */
  async put(entry: NewEntry, writeStatus: WriteStatus, signal: AbortSignal, onBlocked: () => void): Promise<void> {
    signal.throwIfAborted();
    const promise = new Promise<void>((resolve, reject) => {
      const put = { entry, writeStatus, resolve, reject };
      this.pending.add(put);
      // Withdraw the put at the moment of the abort, because that is when its outcome is reported.
      signal.addEventListener('abort', () => {
        // A batch that has had no effect so far is abandoned, so that a retry cannot add an item reported as notDone.
        const spoilsBatch = writeStatus.outcome === 'notDone' && this.batch.includes(put);
        if (this.pending.delete(put) && (this.pending.size === 0 || spoilsBatch)) this.controller?.abort();
      });
    });
    if (this.isWaitingForCapacity && !this.controller?.signal.aborted) onBlocked();
    else this.unblocked.add(onBlocked);
    if (this.controller === null) void this.drain();
    await abortable(promise, signal).finally(() => this.unblocked.delete(onBlocked));
  }

  private async drain(): Promise<void> {
    while (this.pending.size > 0) {
      this.controller = new AbortController();
      const { signal } = this.controller;
      try {
        await this.recipe.repeat((session) => this.writeBatch(session, signal), signal);
        for (const put of this.batch) if (this.pending.delete(put)) put.resolve();
      } catch (error) {
        // After an abort, none of the pending puts has been written.
        if (signal.aborted) continue;
        for (const put of this.batch.length > 0 ? this.batch : this.pending)
          if (this.pending.delete(put)) put.reject(error);
      }
    }
    this.batch = [];
    this.controller = null;
  }

  private async writeBatch(session: ZooKeeper, signal: AbortSignal): Promise<void> {
    const { world } = session;
    for (let conflicts = 1; ; conflicts++) {
      this.batch = [];
      const stat = await this.waitForCapacity(session, signal);
      signal.throwIfAborted();
      this.batch = this.nextBatch(this.capacityOf(stat));
      const steps: Op[] = this.batch.map(({ entry }) => ({
        op: 'create',
        ...entry,
        mode: CreateMode.persistentSequential,
      }));
      if (this.maxItems !== undefined)
        steps.unshift({ op: 'setData', path: this.entries, data: '', version: stat.version });
      try {
        return await writeOnce(
          this.recipe,
          steps,
          this.batch.map(({ writeStatus }) => writeStatus),
          signal,
          (sender) => this.readAhead.start(world.clock, sender.exists(this.entries)),
        );
      } catch (error) {
        if (!hasErrorCode(error, ErrorCode.BadVersion)) throw error;
      }
      // Without jitter, the same producers would conflict again.
      await sleep(world, world.random.integer(Math.min(2 ** conflicts, MAX_CONFLICT_BACKOFF_MS)), signal);
    }
  }

  private nextBatch(capacity: number): PendingPut[] {
    const batch: PendingPut[] = [];
    let sizeBytes = 0;
    for (const put of this.pending) {
      sizeBytes += put.entry.path.length + (put.entry.data?.length ?? 0);
      if (batch.length > 0 && sizeBytes > MAX_BATCH_BYTES) break;
      if (batch.push(put) === Math.min(capacity, MAX_BATCH_ITEMS)) break;
    }
    return batch;
  }

  private capacityOf({ numChildren }: Stat): number {
    return (this.maxItems ?? DEFAULT_MAX_ITEMS) - numChildren;
  }

  /** @returns the `Stat` of `entries` once there is room for an item */
  private async waitForCapacity(session: ZooKeeper, signal: AbortSignal): Promise<Stat> {
    for (;;) {
      const first = (await this.readAhead.take(signal)) ?? (await this.readEntriesStat(session, signal));
      if (this.capacityOf(first) > 0) return first;
      await catchUp(session, signal);
      const current = await this.readEntriesStat(session, signal);
      if (this.capacityOf(current) > 0) return current;
      for (const onBlocked of this.unblocked) onBlocked();
      this.unblocked.clear();
      this.isWaitingForCapacity = true;
      try {
        for await (const _ of session.changes(this.entries, { signal })) {
          const stat = await this.readEntriesStat(session, signal);
          if (this.capacityOf(stat) > 0) return stat;
        }
      } finally {
        this.isWaitingForCapacity = false;
      }
      // The stream ended because the client was closed. The next request throws the matching error.
    }
  }

  /** Creates the queue's directories if `entries` is missing. */
  private async readEntriesStat(session: ZooKeeper, signal: AbortSignal): Promise<Stat> {
    const directories = [this.entries, claimsPath(this.recipe.path)];
    for (;;) {
      const stat = await withRetry(session, () => session.exists(this.entries, { signal }), signal);
      if (stat) return stat;
      await withRetry(
        session,
        () => Promise.all(directories.map((path) => session.ensurePath(path, { signal }))),
        signal,
      );
    }
  }
}
