/**
 * Postpones a flush to collect a larger batch, which trades latency for fewer fsyncs.
 *
 * @apache server.SyncRequestProcessor#getRemainingDelay
 */
import type { Clock, Timer } from '#00-introduction/world.js';

export interface FlushDelaySettings {
  /** How long after an fsync the next one may be delayed to collect a larger batch. 0 disables the delay. */
  readonly flushDelayMs: number;
  /** The delay ends early if no request has arrived for this long. */
  readonly maxWriteQueuePollTimeMs: number;
}

export class FlushDelay {
  private readonly clock: Clock;
  private readonly settings: FlushDelaySettings;
  private readonly retryFlush: () => void;
  private lastFlushMs: number;
  private lastArrivalMs = 0;
  /** Set while a flush is postponed. */
  private timer: Timer | null = null;

  constructor(clock: Clock, settings: FlushDelaySettings, retryFlush: () => void) {
    this.clock = clock;
    this.settings = settings;
    this.retryFlush = retryFlush;
    this.lastFlushMs = clock.monotonicMs();
  }

  /** @returns whether the flush has to wait, in which case `retryFlush` is called later */
  postpone(isBatchFull: boolean): boolean {
    const waitMs = this.remainingMs(isBatchFull);
    if (waitMs <= 0) return false;
    this.timer = this.clock.schedule(waitMs, () => {
      this.timer = null;
      this.retryFlush();
    });
    return true;
  }

  wouldPostpone(isBatchFull: boolean): boolean {
    return this.remainingMs(isBatchFull) > 0;
  }

  onQueued(isBatchFull: boolean): void {
    this.lastArrivalMs = this.clock.monotonicMs();
    if (this.timer === null || this.wouldPostpone(isBatchFull)) return;
    this.cancel();
    this.clock.atEndOfTurn(this.retryFlush);
  }

  onFlushed(): void {
    this.lastFlushMs = this.clock.monotonicMs();
  }

  cancel(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  /** How much longer to wait, unless another request arrives. */
  private remainingMs(isBatchFull: boolean): number {
    if (isBatchFull) return 0;
    const { flushDelayMs, maxWriteQueuePollTimeMs } = this.settings;
    const dueMs = Math.min(this.lastFlushMs + flushDelayMs, this.lastArrivalMs + maxWriteQueuePollTimeMs);
    return dueMs - this.clock.monotonicMs();
  }
}
