/**
 * The second request processor. It makes transactions durable with group commit: requests that arrive during an fsync
 * are queued and written together, so the higher the load, the more transactions share each fsync.
 *
 * Invariant: requests are passed on in zxid order, and only after their transactions are durable.
 *
 * @apache server.SyncRequestProcessor
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';

export interface BatchSettings {
  /** The maximum number of transactions per fsync, or 0 for no limit. */
  readonly maxBatchSize: number;
  /** How long after an fsync the next one may be delayed to collect a larger batch. 0 disables the delay. */
  readonly flushDelayMs: number;
  /** The delay ends early if no request has arrived for this long. */
  readonly maxWriteQueuePollTimeMs: number;
}

/**
 * The transaction log as seen by this processor.
 *
 * @typeParam R a request that may carry a transaction
 */
export interface DurableLog<R> {
  /** Buffers the request's transaction for the next commit. */
  append(request: R): void;
  /**
   * Writes and fsyncs the buffered transactions. Rejects on a disk failure, after which nothing may be acknowledged.
   */
  commit(): Promise<void>;
  /** Like `commit`, but blocks the event loop to save the handoff to another thread. Ensemble members omit it. */
  commitNow?(): void;
}

export interface SyncDependencies<R> {
  readonly clock: Clock;
  /** Whether there is other work to do during this request's fsync, such as pipelined requests or new connections. */
  hasConcurrentWork(request: R): boolean;
  /** The number of reads answered so far. */
  readCount(): number;
  /** Called after a batch has been passed to the next processor. */
  onBatchDone(): void;
  /** Called if writing the log or the next processor fails. No further requests are passed on. */
  onFailure(error: unknown): void;
}

/**
 * A blocking fsync has the lowest latency when all clients are waiting for it anyway. It is worse when there are reads
 * to serve, when the disk is slow, or when a request implies other work (`hasConcurrentWork`). Each of these switches
 * to asynchronous fsync for the number of batches below. A large batch is always asynchronous, so that its replies can
 * be built while the disk writes the next one.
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
  /** Set while a flush is being delayed. */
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

  /** Stops passing on requests and starting fsyncs. */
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

  /** Waits until the end of the event loop turn, so that writes from other connections can share the fsync. */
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

  /** How much longer to delay the flush, unless another request arrives. */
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
    // Start the next fsync first, so that it overlaps with answering this batch.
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

  /** Dequeues up to `maxBatchSize` requests and appends them to the log. */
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
