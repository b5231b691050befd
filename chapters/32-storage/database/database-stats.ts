/** The metrics of a database, and its warning about a slow fsync. */

import type { Clock, Log } from '#00-introduction/world.js';
import type { RecoveryResult } from '#32-storage/recovery.js';
import { Summary } from '#runtime/summary.js';

export class DatabaseStats {
  /** The duration of each group commit in milliseconds, and its number of transactions. */
  readonly commitTimes = Summary.spread();
  readonly commitSizes = Summary.spread();
  /** The number of commits that exceeded the warning threshold. */
  slowFsyncs = 0;
  /** The duration of recovery in milliseconds, and the number of transactions that it replayed. */
  readonly loadTimes = Summary.spread();
  readonly replayedTxns = Summary.spread();

  private readonly clock: Clock;
  private readonly log: Log;
  private readonly fsyncWarningThresholdMs: number;
  /** The number of transactions appended since the last commit began. */
  private nextBatchSize = 0;

  constructor(clock: Clock, log: Log, fsyncWarningThresholdMs: number) {
    this.clock = clock;
    this.log = log;
    this.fsyncWarningThresholdMs = fsyncWarningThresholdMs;
  }

  onLoaded(startMs: number, { isNew, replayed }: RecoveryResult): void {
    const nowMs = this.clock.monotonicMs();
    this.loadTimes.add(nowMs - startMs, nowMs);
    if (!isNew) this.replayedTxns.add(replayed, nowMs);
  }

  onAppend(): void {
    this.nextBatchSize++;
  }

  /** Records the batch size and returns the start time. */
  onFsyncStart(): number {
    const nowMs = this.clock.monotonicMs();
    if (this.nextBatchSize > 0) this.commitSizes.add(this.nextBatchSize, nowMs);
    this.nextBatchSize = 0;
    return nowMs;
  }

  onFsyncEnd(startMs: number): void {
    const nowMs = this.clock.monotonicMs();
    const elapsedMs = nowMs - startMs;
    this.commitTimes.add(elapsedMs, nowMs);
    if (elapsedMs <= this.fsyncWarningThresholdMs) return;
    this.slowFsyncs++;
    this.log.warn(
      `fsync of the transaction log took ${Math.round(elapsedMs)} ms, which can delay writes; check for other I/O on this disk, or put dataLogDir on a dedicated device`,
    );
  }
}
