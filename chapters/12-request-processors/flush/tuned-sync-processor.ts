/**
 * What a server puts around its `SyncRequestProcessor`. If `flushDelay` is set, it holds requests back until their flush is
 * due. It uses only the processor's public methods, so it works with any batching policy, including a student's.
 */
import type { Clock } from '#00-introduction/world.js';
import { FlushDelay, type FlushDelaySettings } from '#12-request-processors/flush/flush-delay.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import {
  type BatchLimit,
  type DurableLog,
  type SyncDependencies,
  SyncRequestProcessor,
} from '#12-request-processors/sync-request-processor.js';

export type BatchSettings = BatchLimit & FlushDelaySettings;

export class TunedSyncProcessor<R> implements RequestProcessor<R> {
  private readonly dependencies: SyncDependencies<R>;
  private readonly batchLimit: number;
  private readonly processor: SyncRequestProcessor<R>;
  /** Null unless a delay is configured. */
  private readonly delay: FlushDelay | null;
  private readonly held: R[] = [];
  /** During `flush`: what the processor wants to run at the end of the turn. */
  private deferred: (() => void)[] | null = null;
  private isScheduled = false;
  private isSyncing = false;
  private isStopped = false;

  constructor(dependencies: SyncDependencies<R>, settings: BatchSettings, log: DurableLog, next: RequestProcessor<R>) {
    this.dependencies = dependencies;
    this.batchLimit = settings.maxBatchSize || Number.POSITIVE_INFINITY;
    this.delay = settings.flushDelayMs > 0 ? new FlushDelay(dependencies.clock, settings, () => this.flush()) : null;
    const clock = this.delay ? this.deferringClock() : dependencies.clock;
    this.processor = new SyncRequestProcessor(
      { ...dependencies, clock, onBatchDone: () => this.onBatchDone() },
      settings,
      this.delay ? { commit: () => this.observe(log.commit()) } : log,
      next,
    );
  }

  process(request: R): void {
    if (this.delay === null) this.processor.process(request);
    else if (!this.isStopped) {
      this.held.push(request);
      this.scheduleFlush();
      this.delay.onQueued(this.isBatchFull());
    }
  }

  flushElapsedMs(): number {
    return this.processor.flushElapsedMs();
  }

  stop(): void {
    this.isStopped = true;
    this.processor.stop();
    this.delay?.cancel();
  }

  private onBatchDone(): void {
    try {
      this.dependencies.onBatchDone();
      this.scheduleFlush();
    } catch (error) {
      if (this.isStopped) return;
      this.stop();
      this.dependencies.onFailure(error);
    }
  }

  private scheduleFlush(): void {
    if (this.held.length === 0 || this.isScheduled || this.isSyncing || this.isStopped) return;
    this.isScheduled = true;
    this.dependencies.clock.atEndOfTurn(() => this.flush());
  }

  /** The batch is complete, so the processor need not wait for the end of another turn. */
  private flush(): void {
    if (this.isStopped || this.delay?.postpone(this.isBatchFull())) return;
    this.isScheduled = false;
    const deferred: (() => void)[] = [];
    this.deferred = deferred;
    this.releaseBatch();
    this.deferred = null;
    for (const run of deferred) run();
  }

  /** This sees an fsync end before the processor does, so a batch that is due can overlap with answering the last one. */
  private observe(commit: Promise<void>): Promise<void> {
    this.isSyncing = true;
    const onDurable = (): void => {
      this.isSyncing = false;
      this.delay?.onFlushed();
      if (!this.delay?.wouldPostpone(this.isBatchFull())) this.releaseBatch();
    };
    // The processor reports a failure.
    commit.then(onDurable, () => {});
    return commit;
  }

  private releaseBatch(): void {
    for (const request of this.held.splice(0, this.batchLimit)) this.processor.process(request);
  }

  private isBatchFull(): boolean {
    return this.held.length >= this.batchLimit;
  }

  private deferringClock(): Clock {
    const { clock } = this.dependencies;
    return {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      schedule: (delayMs, run) => clock.schedule(delayMs, run),
      atEndOfTurn: (run) => (this.deferred ? this.deferred.push(run) : clock.atEndOfTurn(run)),
    };
  }
}
