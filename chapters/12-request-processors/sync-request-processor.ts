/**
 * Makes transactions durable, between the prep and the final processor. It uses group commit: requests that arrive during
 * an fsync are queued and written together, so the higher the load, the more transactions share each fsync. To flush is
 * to write and fsync one such batch. "Sync" and "commit" here both mean that fsync, not a client's `sync` or Zab's COMMIT.
 *
 * Invariant: requests are passed on in zxid order, and only after their transactions are durable.
 *
 * A server wraps it in a `TunedSyncProcessor`, which may postpone a flush.
 *
 * @apache server.SyncRequestProcessor
 */
import type { Clock } from '#00-introduction/world.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';

export interface BatchLimit {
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
  /** Called after requests have been passed on. The server then writes their replies, with one system call per socket. */
  onBatchDone(): void;
  /** Called if writing the log or the next processor fails. No further requests are passed on. */
  onFailure(error: unknown): void;
}

export class SyncRequestProcessor<R> implements RequestProcessor<R> {
  private readonly dependencies: SyncDependencies<R>;
  private readonly settings: BatchLimit;
  private readonly log: DurableLog;
  private readonly next: RequestProcessor<R>;

  /** The requests that wait for the next batch. */
  private queued: R[] = [];
  /** Whether a call of `flush` is pending. */
  private isScheduled = false;
  /** When the flush that is in flight began; null when there is none. */
  private flushStartMs: number | null = null;
  private isStopped = false;

  constructor(dependencies: SyncDependencies<R>, settings: BatchLimit, log: DurableLog, next: RequestProcessor<R>) {
    this.dependencies = dependencies;
    this.settings = settings;
    this.log = log;
    this.next = next;
  }

  process(request: R): void {
    if (this.isStopped) return;
    this.queued.push(request);
    this.scheduleFlush();
  }

  /** How long the flush that is in flight has taken so far, or 0. */
  flushElapsedMs(): number {
    return this.flushStartMs === null ? 0 : this.dependencies.clock.monotonicMs() - this.flushStartMs;
  }

  /** Stops passing on requests and starting fsyncs. */
  stop(): void {
    this.isStopped = true;
  }

  /**
   * Waits until the end of the event loop turn, so that writes from other connections can share the fsync. A timer would
   * collect more of them, but it would also delay a client that is alone.
   *
   * @lab 07.3
   */
  private scheduleFlush(): void {
    if (this.isScheduled || this.flushStartMs !== null) return;
    this.isScheduled = true;
    this.dependencies.clock.atEndOfTurn(() => this.flush());
  }

  /** Starts the fsync that `scheduleFlush` has asked for. */
  private flush(): void {
    this.isScheduled = false;
    if (!this.isStopped) this.flushAsync();
  }

  private flushAsync(): void {
    const batch = this.appendNextBatch();
    this.flushStartMs = this.dependencies.clock.monotonicMs();
    this.log.commit().then(
      () => this.onFlushed(batch),
      (error) => this.fail(error),
    );
  }

  /**
   * Starts the next fsync before the finished batch is answered, so that the two overlap.
   *
   * @lab 07.4
   */
  private onFlushed(batch: readonly R[]): void {
    this.flushStartMs = null;
    if (this.isStopped) return;
    this.startNextFlush();
    this.forwardBatch(batch);
  }

  /** The requests that arrived during an fsync have waited long enough, so their flush is not scheduled. */
  private startNextFlush(): void {
    if (this.queued.length > 0) this.flushAsync();
  }

  /**
   * Dequeues up to `maxBatchSize` requests and appends them to the log.
   *
   * @lab 07.1
   */
  private appendNextBatch(): R[] {
    const { maxBatchSize } = this.settings;
    const fitsInBatch = maxBatchSize === 0 || this.queued.length <= maxBatchSize;
    const batch = fitsInBatch ? this.queued : this.queued.slice(0, maxBatchSize);
    this.queued = fitsInBatch ? [] : this.queued.slice(maxBatchSize);
    for (const request of batch) this.dependencies.append?.(request);
    return batch;
  }

  /**
   * Passes on the whole batch before the replies are written, so that those to one client share a system call.
   *
   * @lab 07.2
   */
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
