/**
 * The second processor: makes transactions durable, many at a time. What comes while the disk is busy waits, and goes
 * to the disk together: the busier the server, the more transactions share one sync.
 *
 * Invariant: no request goes on before its transaction is on disk, and they go on in the order of their zxids.
 *
 * @apache server.SyncRequestProcessor
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';

export interface BatchSettings {
  /** How many transactions share a sync at most; 0: any number. */
  readonly maxBatchSize: number;
  /** How long after a sync a write waits for others to share the next one with; 0: not at all. */
  readonly flushDelayMs: number;
  /** It waits no longer than this since the last one came. */
  readonly maxWriteQueuePollTimeMs: number;
}

/** The log, as far as this processor needs it. @typeParam R what has a transaction, or may have one */
export interface DurableLog<R> {
  /** Adds its transaction to what the next commit writes. */
  append(request: R): void;
  /** Writes and syncs all that was appended. Rejects when the disk failed: nothing may be acknowledged any more. */
  commit(): Promise<void>;
  /** The same, but blocks the event loop, which saves the hop to another thread. Ensemble members leave it out. */
  commitNow?(): void;
}

export interface SyncDependencies<R> {
  readonly clock: Clock;
  /** There is other work while it is synced: its client has sent more, or others want to connect. */
  hasConcurrentWork(request: R): boolean;
  /** How many reads were answered so far. */
  readCount(): number;
  /** Called after the requests of a batch went on. */
  onBatchDone(): void;
  /** Called when the log can't be written, or who comes next has failed; nothing goes on after that. */
  onFailure(error: unknown): void;
}

/**
 * To stop the server while the disk works is the quickest way when all clients wait for it anyway. It is not when
 * others want to be answered meanwhile, when the disk is slow, when a request leaves other work (`hasConcurrentWork`), or when
 * a batch is so large that its answers can be made while the disk writes the next one. After each of these, this many
 * batches are synced beside other work.
 */
const ASYNC_BATCHES_AFTER_READS = 16;
const ASYNC_BATCHES_AFTER_CONCURRENT_WORK = 16;
const ASYNC_BATCHES_AFTER_SLOW_SYNC = 256;
const SLOW_SYNC_MS = 1;
const LARGE_BATCH = 32;

export class SyncRequestProcessor<R> implements RequestProcessor<R> {
  private readonly dependencies: SyncDependencies<R>;
  private readonly settings: BatchSettings;
  private readonly log: DurableLog<R>;
  private readonly next: RequestProcessor<R>;

  private queued: R[] = [];
  private isScheduled = false;
  private isFlushing = false;
  private isStopped = false;
  private asyncBatchesRemaining = 0;
  private lastReadCount = 0;
  private lastFlushMs: number;
  private lastArrivalMs = 0;
  /** Set while a sync is put off. */
  private timer: Timer | null = null;

  constructor(
    dependencies: SyncDependencies<R>,
    settings: BatchSettings,
    log: DurableLog<R>,
    next: RequestProcessor<R>,
  ) {
    this.dependencies = dependencies;
    this.settings = settings;
    this.lastFlushMs = dependencies.clock.monotonicMs();
    this.log = log;
    this.next = next;
  }

  process(request: R): void {
    if (this.isStopped) return;
    this.queued.push(request);
    this.scheduleFlush();
    if (this.settings.flushDelayMs > 0) this.onRequestQueued();
  }

  /** Nothing goes on any more, and no sync is begun. */
  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  private onRequestQueued(): void {
    this.lastArrivalMs = this.dependencies.clock.monotonicMs();
    if (this.timer === null || this.remainingDelayMs() > 0) return;
    this.timer.cancel();
    this.timer = null;
    this.flushAtEndOfTurn();
  }

  /** At the end of the turn: other connections may have writes for the same sync. */
  private scheduleFlush(): void {
    if (this.isScheduled || this.isFlushing) return;
    this.isScheduled = true;
    this.flushAtEndOfTurn();
  }

  private flushAtEndOfTurn(): void {
    this.dependencies.clock.atEndOfTurn(() => this.flushWhenDue());
  }

  private flushWhenDue(): void {
    const waitMs = this.remainingDelayMs();
    if (waitMs > 0) {
      this.timer = this.dependencies.clock.schedule(waitMs, () => {
        this.timer = null;
        this.flushWhenDue();
      });
      return;
    }
    this.isScheduled = false;
    if (this.isStopped) return;
    if (this.canFlushBlocking()) this.flushBlocking();
    else this.flushAsync();
  }

  /** How long to wait for others, if none comes meanwhile. */
  private remainingDelayMs(): number {
    const { flushDelayMs, maxWriteQueuePollTimeMs, maxBatchSize } = this.settings;
    if (flushDelayMs === 0 || this.isStopped) return 0;
    if (maxBatchSize > 0 && this.queued.length >= maxBatchSize) return 0;
    const nowMs = this.dependencies.clock.monotonicMs();
    return Math.min(this.lastFlushMs + flushDelayMs, this.lastArrivalMs + maxWriteQueuePollTimeMs) - nowMs;
  }

  private flushAsync(): void {
    const batch = this.appendNextBatch();
    this.isFlushing = true;
    this.log.commit().then(
      () => this.onFlushed(batch),
      (error) => this.fail(error),
    );
  }

  private onFlushed(batch: readonly R[]): void {
    this.isFlushing = false;
    if (this.isStopped) return;
    this.recordFlushTime();
    // The disk works while this batch is answered.
    if (this.queued.length > 0 && this.remainingDelayMs() <= 0 && !this.canFlushBlocking()) this.flushAsync();
    this.forwardBatch(batch);
    if (this.queued.length > 0) this.scheduleFlush();
  }

  private flushBlocking(): void {
    const { clock } = this.dependencies;
    const batch = this.appendNextBatch();
    const startMs = clock.monotonicMs();
    try {
      this.log.commitNow?.();
    } catch (error) {
      this.fail(error);
      return;
    }
    if (clock.monotonicMs() - startMs > SLOW_SYNC_MS) this.asyncBatchesRemaining = ASYNC_BATCHES_AFTER_SLOW_SYNC;
    this.recordFlushTime();
    this.forwardBatch(batch);
    if (this.queued.length > 0) this.scheduleFlush();
  }

  private recordFlushTime(): void {
    if (this.settings.flushDelayMs > 0) this.lastFlushMs = this.dependencies.clock.monotonicMs();
  }

  private canFlushBlocking(): boolean {
    if (this.log.commitNow === undefined) return false;
    const reads = this.dependencies.readCount();
    if (reads !== this.lastReadCount)
      this.asyncBatchesRemaining = Math.max(this.asyncBatchesRemaining, ASYNC_BATCHES_AFTER_READS);
    this.lastReadCount = reads;
    if (this.asyncBatchesRemaining === 0 && this.queued.some(this.dependencies.hasConcurrentWork)) {
      this.asyncBatchesRemaining = ASYNC_BATCHES_AFTER_CONCURRENT_WORK;
    }
    return this.asyncBatchesRemaining === 0 && this.queued.length < LARGE_BATCH;
  }

  /** Takes as many as one sync may have, and gives them to the log. */
  private appendNextBatch(): R[] {
    const { maxBatchSize } = this.settings;
    const fitsInBatch = maxBatchSize === 0 || this.queued.length <= maxBatchSize;
    const batch = fitsInBatch ? this.queued : this.queued.slice(0, maxBatchSize);
    this.queued = fitsInBatch ? [] : this.queued.slice(maxBatchSize);
    for (const request of batch) this.log.append(request);
    if (this.asyncBatchesRemaining > 0) this.asyncBatchesRemaining--;
    return batch;
  }

  private forwardBatch(batch: readonly R[]): void {
    try {
      for (const request of batch) this.next.process(request);
      this.dependencies.onBatchDone();
    } catch (error) {
      this.fail(error);
    }
  }

  private fail(error: unknown): void {
    if (this.isStopped) return;
    this.stop();
    this.dependencies.onFailure(error);
  }
}
