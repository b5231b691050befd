/** The `SyncRequestProcessor` that a server runs. It may postpone a flush (`FlushDelay`). */
import { FlushDelay, type FlushDelaySettings } from '#12-request-processors/flush/flush-delay.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import {
  type BatchLimit,
  type DurableLog,
  type SyncDependencies,
  SyncRequestProcessor,
} from '#12-request-processors/sync-request-processor.js';

export type BatchSettings = BatchLimit & FlushDelaySettings;

export class TunedSyncProcessor<R> extends SyncRequestProcessor<R> {
  /** Postpones a flush to collect a larger batch, and then retries it. Null unless a delay is configured. */
  private readonly delay: FlushDelay | null;

  constructor(dependencies: SyncDependencies<R>, settings: BatchSettings, log: DurableLog, next: RequestProcessor<R>) {
    super(dependencies, settings, log, next);
    this.delay = settings.flushDelayMs > 0 ? new FlushDelay(dependencies.clock, settings, () => this.flush()) : null;
  }

  override process(request: R): void {
    super.process(request);
    if (!this.isStopped) this.delay?.onQueued(this.isBatchFull());
  }

  override stop(): void {
    super.stop();
    this.delay?.cancel();
  }

  protected override flush(): void {
    if (this.isStopped || this.delay?.postpone(this.isBatchFull())) return;
    super.flush();
  }

  /** A flush that is postponed cannot overlap with answering the last batch, so `onFlushed` schedules it. */
  protected override startNextFlush(): void {
    if (this.queued.length === 0 || this.delay?.wouldPostpone(this.isBatchFull())) return;
    super.startNextFlush();
  }

  protected override onFlushed(batch: readonly R[]): void {
    this.delay?.onFlushed();
    super.onFlushed(batch);
    if (!this.isStopped && this.queued.length > 0) this.scheduleFlush();
  }

  private isBatchFull(): boolean {
    return this.settings.maxBatchSize > 0 && this.queued.length >= this.settings.maxBatchSize;
  }
}
