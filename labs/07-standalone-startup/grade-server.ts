/**
 * What surrounds the learner's processor in a server: a log, the next processor and the replies. It enforces the contract on
 * every call, also while it is measured, so only a reply that is durable and in order counts.
 */
import { TunedSyncProcessor } from '#12-request-processors/flush/tuned-sync-processor.js';
import { SyncRequestProcessor } from '#12-request-processors/sync-request-processor.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { SafetyInvariant } from '../runner/grading/safety.js';
import { COSTS_US, EventLoop } from './grade-event-loop.js';

export interface ServerOptions {
  /** Default: `MAX_BATCH_SIZE`. */
  readonly maxBatchSize?: number;
  /** Whether each write is in the log's buffer before `process`, as on a member of an ensemble. */
  readonly isMember?: boolean;
  /** Runs the subclass, which then flushes at once or, with `flushDelay`, postpones its fsyncs. */
  readonly subclass?: 'flushes at once' | 'postpones' | undefined;
  /** The fsync that covers this write fails. */
  readonly failingFsync?: number;
  /** The next processor throws on this write. */
  readonly failingApply?: number;
  /** Leaves the calls out of the report. */
  readonly isSilent?: boolean;
  /** Called for an fsync of `count` writes, as it starts. */
  onFsync?(count: number): void;
  onApply?(write: number): void;
  onBatchDone?(): void;
}

/** The default of zoo.cfg. */
export const MAX_BATCH_SIZE = 1000;
/** A server that answers nothing for this long is stuck. */
const STALL_US = 1_000_000;
/** How long a run continues after the last reply, to see what an idle processor does. */
const IDLE_US = 20_000;

/** Writes are numbered from 1, and each count is also the number of the last write that has come that far. */
export class ModelServer {
  readonly loop = new EventLoop();
  readonly processor: SyncRequestProcessor<number>;
  readonly injectedError = new Error('EIO');
  /** What `onFailure` was called with. */
  readonly failures: unknown[] = [];
  readonly counts = { received: 0, appended: 0, durable: 0, applied: 0, answered: 0 };
  isSyncing = false;
  private readonly attempt: Attempt;
  private readonly options: ServerOptions;
  private readonly maxBatchSize: number;
  private isInProcess = false;
  private isStopped = false;
  private lastProgressUs = 0;
  /** Kept until the turn ends, because the learner's code may catch what a callback throws. */
  private violation: (() => never) | null = null;

  constructor(attempt: Attempt, options: ServerOptions = {}) {
    this.attempt = attempt;
    this.options = options;
    this.maxBatchSize = options.maxBatchSize ?? MAX_BATCH_SIZE;
    this.processor = this.createProcessor();
  }

  /** Passes `count` new writes to the processor. */
  receive(count = 1): void {
    for (let i = 0; i < count; i++) {
      const write = ++this.counts.received;
      if (this.options.isMember) this.counts.appended = write;
      this.record(`process(${write})`);
      this.isInProcess = true;
      this.processor.process(write);
      this.isInProcess = false;
    }
  }

  receiveAt(atMs: number, count = 1): void {
    this.loop.at(atMs * 1000, () => this.receive(count));
  }

  stop(): void {
    this.record('stop()');
    this.processor.stop();
    this.isStopped = true;
  }

  /**
   * @param total how many writes will arrive, at least
   * @throws {Mismatch} if the contract is violated, or a server that has not stopped leaves a write unanswered
   */
  async run(total: number): Promise<void> {
    const { attempt, counts, loop } = this;
    const isAnswered = (): boolean => counts.answered >= Math.max(total, counts.received);
    const patienceUs = (): number => (isAnswered() ? IDLE_US : STALL_US);
    await loop.run(() => this.violation !== null || loop.nowUs > this.lastProgressUs + patienceUs());
    this.violation?.();
    const unexpected = this.failures.findIndex((error) => error !== this.injectedError);
    if (unexpected >= 0) throw this.failures[unexpected];
    if (this.isStopped || isAnswered()) return;
    const write = counts.answered + 1;
    const got = write <= counts.applied ? 'onBatchDone is not called after it' : 'it is never passed on';
    attempt.fail('the client gets a reply', got, `write ${write}`);
  }

  private createProcessor(): SyncRequestProcessor<number> {
    const { loop: clock, maxBatchSize } = this;
    const { isMember, subclass } = this.options;
    const log = { commit: () => this.commit() };
    const next = { process: (write: number) => this.apply(write) };
    const dependencies = {
      clock,
      ...(!isMember && { append: (write: number) => this.append(write) }),
      onBatchDone: () => this.onBatchDone(),
      onFailure: (error: unknown) => this.onFailure(error),
    };
    if (subclass === undefined) return new SyncRequestProcessor(dependencies, { maxBatchSize }, log, next);
    const settings = { maxBatchSize, flushDelayMs: subclass === 'postpones' ? 6 : 0, maxWriteQueuePollTimeMs: 2 };
    return new TunedSyncProcessor(dependencies, settings, log, next);
  }

  private append(write: number): void {
    this.record(`append(${write})`);
    const expected = this.counts.appended + 1;
    if (write !== expected) this.violate(`write ${expected} is appended next`, `write ${write}`, 'consistent-order');
    else if (write > this.counts.received) this.violate('only received writes are appended', `write ${write}`);
    else this.counts.appended = write;
  }

  private commit(): Promise<void> {
    const { counts, loop } = this;
    const last = this.startFsync();
    this.isSyncing = true;
    return new Promise((resolve, reject) => {
      loop.at(loop.nowUs + COSTS_US.fsync, () => {
        this.isSyncing = false;
        if (last >= (this.options.failingFsync ?? Number.POSITIVE_INFINITY)) {
          this.record('the fsync fails');
          this.isStopped = true;
          reject(this.injectedError);
          return;
        }
        this.record(`the fsync completes, up to write ${last}`);
        counts.durable = last;
        resolve();
      });
    });
  }

  /** @returns the last write that it covers */
  private startFsync(): number {
    const { received, appended, durable, applied } = this.counts;
    const { maxBatchSize } = this;
    const count = appended - durable;
    this.record('log.commit()');
    if (this.isStopped) this.violate('no fsync once the processor has stopped', 'an fsync');
    else if (this.isSyncing) this.violate('one fsync at a time', 'a second one');
    else if (this.isInProcess) this.violate('process returns before the flush starts', 'an fsync inside process');
    else if (applied === received) this.violate('no fsync while no write is waiting', 'an fsync');
    else if (maxBatchSize > 0 && count > maxBatchSize && !this.options.isMember)
      this.violate(`at most ${maxBatchSize} writes in a batch`, `${count} writes`);
    this.options.onFsync?.(count);
    return appended;
  }

  private apply(write: number): void {
    const { counts } = this;
    const expected = counts.applied + 1;
    this.record(`next.process(${write})`);
    if (write > counts.durable)
      this.violate(
        `write ${write} is passed on once it is durable`,
        'no fsync has covered it yet',
        'committed-writes-survive',
      );
    else if (this.isStopped) this.violate('nothing is passed on once the processor has stopped', `write ${write}`);
    else if (write !== expected)
      this.violate(`write ${expected} is passed on next`, `write ${write}`, 'consistent-order');
    if (this.violation !== null) return;
    if (write === this.options.failingApply) {
      this.record('the next processor throws');
      this.isStopped = true;
      throw this.injectedError;
    }
    counts.applied = write;
    this.options.onApply?.(write);
  }

  private onBatchDone(): void {
    const { counts } = this;
    this.record('onBatchDone()');
    if (counts.answered < counts.applied) this.lastProgressUs = this.loop.nowUs;
    counts.answered = counts.applied;
    this.options.onBatchDone?.();
  }

  private onFailure(error: unknown): void {
    this.record('onFailure(error)');
    this.failures.push(error);
  }

  private violate(expected: string, got: string, invariant?: SafetyInvariant): void {
    const subject = `the call at ${this.loop.monotonicMs().toFixed(2)} ms`;
    this.violation ??= () => this.attempt.safety(invariant).fail(expected, got, subject);
  }

  private record(call: string): void {
    if (this.options.isSilent || this.violation !== null) return;
    this.attempt.record(`${this.loop.monotonicMs().toFixed(2)} ms: ${call}`);
  }
}
