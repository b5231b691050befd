/**
 * The second request processor. It makes transactions durable with group commit: requests that arrive during an fsync
 * are queued and written together, so the higher the load, the more transactions share each fsync. To flush is
 * to write and fsync one such batch. "Sync" here means fsync, not the client's `sync` operation.
 *
 * Invariant: requests are passed on in zxid order, and only after their transactions are durable.
 *
 * @apache server.SyncRequestProcessor
 */
import type { Clock } from '#00-introduction/world.js';
import type { BlockingFlush } from '#12-request-processors/flush/blocking-flush.js';
import { FlushDelay, type FlushDelaySettings } from '#12-request-processors/flush/flush-delay.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';

export interface BatchSettings extends FlushDelaySettings {
  /** The maximum number of transactions per batch, or 0 for no limit. */
  readonly maxBatchSize: number;
}

export interface DurableLog {
  /** Writes and fsyncs the appended transactions. Rejects on a disk failure, after which nothing may be acknowledged. */
  commit(): Promise<void>;
}

/** @typeParam R a request that may carry a transaction */
export interface SyncDependencies<R> {
  readonly clock: Clock;
  /** Adds the request's transaction to the log's buffer. An ensemble member omits it, and appends before `process`. */
  append?(request: R): void;
  /** Lets a standalone server with no other work fsync on the event loop, which is faster than on another thread. */
  readonly blockingFlush?: BlockingFlush<R>;
  /** Called after a batch has been passed to the next processor. */
  onBatchDone(): void;
  /** Called if writing the log or the next processor fails. No further requests are passed on. */
  onFailure(error: unknown): void;
}

export class SyncRequestProcessor<R> implements RequestProcessor<R> {
  private readonly dependencies: SyncDependencies<R>;
  private readonly settings: BatchSettings;
  private readonly log: DurableLog;
  private readonly next: RequestProcessor<R>;
  /** Postpones a flush to collect a larger batch, and then retries it. Null unless a delay is configured. */
  private readonly delay: FlushDelay | null;

  private queued: R[] = [];
  private isScheduled = false;
  /** When the flush that is in flight began; null when there is none. */
  private flushStartMs: number | null = null;
  private isStopped = false;

  constructor(dependencies: SyncDependencies<R>, settings: BatchSettings, log: DurableLog, next: RequestProcessor<R>) {
    this.dependencies = dependencies;
    this.settings = settings;
    this.log = log;
    this.next = next;
    this.delay = settings.flushDelayMs > 0 ? new FlushDelay(dependencies.clock, settings, () => this.flush()) : null;
  }

  process(request: R): void {
    if (this.isStopped) return;
    this.queued.push(request);
    this.scheduleFlush();
    this.delay?.onQueued(this.isBatchFull());
  }

  /** How long the flush that is in flight has taken so far, or 0. */
  flushElapsedMs(): number {
    return this.flushStartMs === null ? 0 : this.dependencies.clock.monotonicMs() - this.flushStartMs;
  }

  /** Stops passing on requests and starting fsyncs. */
  stop(): void {
    this.isStopped = true;
    this.delay?.cancel();
  }

  /** Waits until the end of the event loop turn, so that writes from other connections can share the fsync. */
  private scheduleFlush(): void {
    if (this.isScheduled || this.flushStartMs !== null) return;
    this.isScheduled = true;
    this.dependencies.clock.atEndOfTurn(() => this.flush());
  }

  private flush(): void {
    if (this.isStopped || this.delay?.postpone(this.isBatchFull())) return;
    this.isScheduled = false;
    const { blockingFlush } = this.dependencies;
    if (blockingFlush?.accepts(this.queued)) this.flushBlocking(blockingFlush);
    else this.flushAsync();
  }

  private flushAsync(): void {
    const batch = this.appendNextBatch();
    this.flushStartMs = this.dependencies.clock.monotonicMs();
    this.log.commit().then(
      () => this.onFlushed(batch),
      (error) => this.fail(error),
    );
  }

  private onFlushed(batch: readonly R[]): void {
    this.flushStartMs = null;
    if (this.isStopped) return;
    this.delay?.onFlushed();
    // Start the next fsync first, so that it overlaps with answering this batch.
    if (this.queued.length > 0 && this.canOverlap()) this.flushAsync();
    this.forwardBatch(batch);
    if (this.queued.length > 0) this.scheduleFlush();
  }

  /** A flush that is postponed or blocks cannot run while a batch is being answered. */
  private canOverlap(): boolean {
    return !this.delay?.wouldPostpone(this.isBatchFull()) && !this.dependencies.blockingFlush?.accepts(this.queued);
  }

  private flushBlocking(blockingFlush: BlockingFlush<R>): void {
    const batch = this.appendNextBatch();
    try {
      blockingFlush.commitNow();
    } catch (error) {
      this.fail(error);
      return;
    }
    this.delay?.onFlushed();
    this.forwardBatch(batch);
    if (this.queued.length > 0) this.scheduleFlush();
  }

  private isBatchFull(): boolean {
    return this.settings.maxBatchSize > 0 && this.queued.length >= this.settings.maxBatchSize;
  }

  /** Dequeues up to `maxBatchSize` requests and appends them to the log. */
  private appendNextBatch(): R[] {
    const { maxBatchSize } = this.settings;
    const fitsInBatch = maxBatchSize === 0 || this.queued.length <= maxBatchSize;
    const batch = fitsInBatch ? this.queued : this.queued.slice(0, maxBatchSize);
    this.queued = fitsInBatch ? [] : this.queued.slice(maxBatchSize);
    for (const request of batch) this.dependencies.append?.(request);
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
