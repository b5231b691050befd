/**
 * Decides when to fsync on the event loop. No server does that, because a stalled disk would keep it from answering its
 * clients, but a learner's file from an earlier starter may import this module.
 */
import type { Clock } from '#00-introduction/world.js';

export interface ServerLoad<R> {
  /** Whether there is other work to do during this request's fsync, such as pipelined requests or new connections. */
  hasConcurrentWork(request: R): boolean;
  /** The number of reads answered so far. */
  readCount(): number;
}

interface BlockingLog {
  commitNow(): void;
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

export class BlockingFlush<R> {
  private readonly clock: Clock;
  private readonly log: BlockingLog;
  private readonly load: ServerLoad<R>;
  private asyncBatchesRemaining = 0;
  private lastReadCount = 0;

  constructor(clock: Clock, log: BlockingLog, load: ServerLoad<R>) {
    this.clock = clock;
    this.log = log;
    this.load = load;
  }

  /** Whether the next fsync should block. Each refusal counts as one asynchronous batch. */
  accepts(queued: readonly R[]): boolean {
    const reads = this.load.readCount();
    if (reads !== this.lastReadCount)
      this.asyncBatchesRemaining = Math.max(this.asyncBatchesRemaining, ASYNC_BATCHES_AFTER_READS);
    this.lastReadCount = reads;
    if (this.asyncBatchesRemaining === 0 && queued.some(this.load.hasConcurrentWork)) {
      this.asyncBatchesRemaining = ASYNC_BATCHES_AFTER_CONCURRENT_WORK;
    }
    if (this.asyncBatchesRemaining === 0) return queued.length < LARGE_BATCH;
    this.asyncBatchesRemaining--;
    return false;
  }

  /** @throws the disk's error */
  commitNow(): void {
    const startMs = this.clock.monotonicMs();
    this.log.commitNow();
    if (this.clock.monotonicMs() - startMs > SLOW_SYNC_MS) this.asyncBatchesRemaining = ASYNC_BATCHES_AFTER_SLOW_SYNC;
  }
}
