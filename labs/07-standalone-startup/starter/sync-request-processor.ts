/**
 * Makes transactions durable, between the prep and the final processor. To flush is to write and fsync a batch of them.
 * "Sync" and "commit" here both mean that fsync, not a client's `sync` or Zab's COMMIT.
 *
 * This file is correct, but slow. Change any of it, as long as these rules hold:
 *
 * - Each request is appended once, in order. It is passed to the next processor once, in order, and only after a
 *   `log.commit()` that began after it was appended has resolved. That may take no time at all, or many seconds.
 * - At most one `log.commit()` is in flight, and none begins while no request is waiting. No more than `maxBatchSize`
 *   requests are appended for it. In an ensemble, that setting is usually 0, which means no limit.
 * - Every request that is passed on is followed by a call of `onBatchDone`, unless a `stop` or a failure comes first.
 *   Neither waits for a pause in the load, or for a backlog to shrink.
 * - `process` returns before it causes an fsync or a call of the next processor or of `onBatchDone`. Those two may call
 *   `process` and `stop`.
 * - After `stop` or a failure, nothing is appended, fsynced or passed on, and timers are not renewed. If a callback calls
 *   `stop`, the loop that is passing on a batch may finish. A failure is reported once, and not after `stop`.
 * - Until `stop` or a failure, `flushElapsedMs` is right between any two turns of the event loop. A server uses it to
 *   detect a stalled disk. After `stop`, it is 0 once the last fsync has succeeded.
 * - The event loop is never kept polling for 10 ms.
 *
 * A server uses only the constructor and the three public methods. The rest is yours.
 *
 * @apache server.SyncRequestProcessor
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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

  /** The requests that are not in a batch yet, oldest first. */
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

  /** Has `flush` called later, unless that is pending already or an fsync is in flight. The queue is not empty. */
  private scheduleFlush(): void {
    if (this.isScheduled || this.flushStartMs !== null) return;
    this.isScheduled = true;
    this.dependencies.clock.schedule(1, () => this.flush());
  }

  /** Starts an fsync for the next batch. */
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

  /** Called when a batch is durable. The batch must be passed on, and the queued requests must get their flush. */
  private onFlushed(batch: readonly R[]): void {
    if (!this.isStopped) this.forwardBatch(batch);
    this.flushStartMs = null;
    if (!this.isStopped) this.startNextFlush();
  }

  /** Starts an fsync now if requests are queued. None may be in flight. */
  private startNextFlush(): void {
    if (this.queued.length > 0) this.flushAsync();
  }

  /**
   * Dequeues the requests for one fsync, and appends them to the log. The queue is not empty.
   *
   * @returns at least one request, and at most `maxBatchSize` unless that is 0
   */
  private appendNextBatch(): R[] {
    const request = this.queued.shift() as R;
    this.dependencies.append?.(request);
    return [request];
  }

  /** Passes on a durable batch, and has its replies sent. If the next processor throws, that is a failure. */
  private forwardBatch(batch: readonly R[]): void {
    try {
      for (const request of batch) {
        this.next.process(request);
        this.dependencies.onBatchDone();
      }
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
