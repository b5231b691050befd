/**
 * What surrounds the learner's processor in a server: a log, the next processor and the replies. It enforces the contract on
 * every call, also while it is measured, so only a reply that is durable and in order counts.
 */
import { TunedSyncProcessor } from '#12-request-processors/flush/tuned-sync-processor.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { SafetyInvariant } from '../runner/grading/safety.js';
import { COSTS_US, EventLoop } from './grade-event-loop.js';

export interface ServerOptions {
  /** Default: `MAX_BATCH_SIZE`. */
  readonly maxBatchSize?: number;
  /** Whether each write is in the log's buffer before `process`, as on a member of an ensemble. */
  readonly isMember?: boolean;
  /** Whether the server is configured with a `flushDelay`. */
  readonly hasFlushDelay?: boolean;
  /** How long the next fsync takes. With 0, it completes within the task, as when the log has nothing to write. */
  fsyncUs?(): number;
  /** How long the server may go without a reply. Default: `STALL_US`. */
  readonly patienceUs?: number;
  /** An fsync that is in flight at a stop or a failure fails, as when the server closes the log. */
  readonly closesLog?: boolean;
  /** The fsync that covers this write fails. */
  readonly failingFsync?: number;
  /** The next processor throws on this write. */
  readonly failingApply?: number;
  /** Leaves the calls out of the report. */
  readonly isSilent?: boolean;
  /** Called for an fsync of `count` writes, as it starts. */
  onFsync?(count: number, durationUs: number): void;
  onReceive?(write: number): void;
  onApply?(write: number): void;
  onBatchDone?(): void;
  /** Called after a turn that the processor asked for, and in which no write advanced. */
  onEmptyTurn?(): void;
}

/** The default of zoo.cfg. */
export const MAX_BATCH_SIZE = 1000;
/** A server that answers nothing for this long is stuck. */
const STALL_US = 1_000_000;
/** How long a run continues after the last reply, to see what an idle processor does. */
const IDLE_US = 20_000;
/** The longest busy wait, and how long a stopped processor may keep setting timers. */
const MAX_POLLING_US = 10_000;
const WIND_DOWN_US = 100_000;

/** Writes are numbered from 1, and each count is also the number of the last write that has come that far. */
export class ModelServer {
  readonly loop = new EventLoop();
  readonly processor: TunedSyncProcessor<number>;
  readonly counts = { received: 0, appended: 0, durable: 0, applied: 0, answered: 0 };
  private readonly injectedError = new Error('EIO');
  /** What `onFailure` was called with. */
  private readonly failures: unknown[] = [];
  private readonly attempt: Attempt;
  private readonly options: ServerOptions;
  private readonly maxBatchSize: number;
  private isInProcess = false;
  private fsyncStartUs: number | null = null;
  /** `task` is that in which `stop` was called, and null after a failure. */
  private stopped: { readonly atUs: number; readonly task: number | null } | null = null;
  private lastProgressUs = 0;
  /** The last turn in which a write advanced, and the counts after it. */
  private lastWork = { atUs: 0, state: '' };
  /** Kept until the turn ends, because the learner's code may catch what a callback throws. */
  private violation: (() => never) | null = null;

  constructor(attempt: Attempt, options: ServerOptions = {}) {
    this.attempt = attempt;
    this.options = options;
    this.maxBatchSize = options.maxBatchSize ?? MAX_BATCH_SIZE;
    this.processor = this.createProcessor();
  }

  get isSyncing(): boolean {
    return this.fsyncStartUs !== null;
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
      this.options.onReceive?.(write);
    }
  }

  receiveAt(atMs: number, count = 1): void {
    this.loop.at(atMs * 1000, () => this.receive(count));
  }

  stop(): void {
    this.record('stop()');
    this.stopped ??= { atUs: this.loop.nowUs, task: this.loop.taskCount };
    this.processor.stop();
  }

  /**
   * @param total how many writes will arrive, at least
   * @throws {Mismatch} if the contract is violated, or a server that has not stopped leaves a write unanswered
   */
  async run(total: number): Promise<void> {
    const { attempt, counts, loop } = this;
    const { patienceUs = STALL_US } = this.options;
    const isAnswered = (): boolean => counts.answered >= Math.max(total, counts.received);
    await loop.run((wasKeptAwake) => {
      this.checkFlushElapsed();
      this.checkIdling(wasKeptAwake);
      return this.violation !== null || loop.nowUs > this.lastProgressUs + (isAnswered() ? IDLE_US : patienceUs);
    });
    this.violation?.();
    const unexpected = this.failures.findIndex((error) => error !== this.injectedError);
    if (unexpected >= 0) throw this.failures[unexpected];
    attempt.equal(this.failures.length, this.stopped?.task === null ? 1 : 0, 'the number of calls of onFailure');
    if (this.stopped || isAnswered()) return;
    const write = counts.answered + 1;
    const got = write <= counts.applied ? 'onBatchDone is not called after it' : 'it is not passed on';
    attempt.fail(`the client gets a reply within ${patienceUs / 1000} ms`, got, `write ${write}`);
  }

  /** A member of an ensemble asks between turns, to detect a stalled disk. Answering may count as part of a flush. */
  private checkFlushElapsed(): void {
    const { counts, fsyncStartUs, loop } = this;
    if (this.stopped || (fsyncStartUs === null && counts.answered < counts.durable)) return;
    const expectedMs = (loop.nowUs - (fsyncStartUs ?? loop.nowUs)) / 1000;
    const elapsedMs = this.processor.flushElapsedMs();
    if (Math.abs(elapsedMs - expectedMs) <= 1) return;
    this.violate(`flushElapsedMs() returns ${expectedMs.toFixed(1)}`, elapsedMs.toFixed(1));
  }

  private checkIdling(wasKeptAwake: boolean): void {
    const { loop, stopped } = this;
    const state = `${Object.values(this.counts)} ${this.fsyncStartUs}`;
    if (wasKeptAwake && state === this.lastWork.state) this.options.onEmptyTurn?.();
    else this.lastWork = { atUs: loop.nowUs, state };
    if (loop.nowUs > this.lastWork.atUs + MAX_POLLING_US)
      this.violate('the event loop sleeps while there is nothing to do', `${MAX_POLLING_US / 1000} ms of polling`);
    if (stopped && loop.lastTimerUs > stopped.atUs + WIND_DOWN_US)
      this.violate('a stopped processor sets no more timers', 'a timer');
  }

  private createProcessor(): TunedSyncProcessor<number> {
    const { loop: clock, maxBatchSize } = this;
    const { isMember, hasFlushDelay } = this.options;
    const log = { commit: () => this.commit() };
    const next = { process: (write: number) => this.apply(write) };
    const dependencies = {
      clock,
      ...(!isMember && { append: (write: number) => this.append(write) }),
      onBatchDone: () => this.onBatchDone(),
      onFailure: (error: unknown) => this.onFailure(error),
    };
    const settings = { maxBatchSize, flushDelayMs: hasFlushDelay ? 6 : 0, maxWriteQueuePollTimeMs: 2 };
    return new TunedSyncProcessor(dependencies, settings, log, next);
  }

  private append(write: number): void {
    this.record(`append(${write})`);
    const expected = this.counts.appended + 1;
    if (this.stopped) this.violate('nothing is appended once the processor has stopped', `write ${write}`);
    else if (write !== expected)
      this.violate(`write ${expected} is appended next`, `write ${write}`, 'consistent-order');
    else if (write > this.counts.received) this.violate('only received writes are appended', `write ${write}`);
    else this.counts.appended = write;
  }

  private commit(): Promise<void> {
    const { counts, loop, options } = this;
    const durationUs = options.fsyncUs?.() ?? COSTS_US.fsync;
    const last = this.startFsync(durationUs);
    const isFailing = last >= (options.failingFsync ?? Number.POSITIVE_INFINITY);
    this.fsyncStartUs = loop.nowUs;
    return new Promise((resolve, reject) => {
      const complete = (): void => {
        this.fsyncStartUs = null;
        if (isFailing || (this.stopped && options.closesLog)) {
          reject(this.injectFailure('the fsync fails'));
          return;
        }
        this.record(`the fsync completes, up to write ${last}`);
        counts.durable = last;
        resolve();
      };
      if (durationUs === 0 && !isFailing) void Promise.resolve().then(complete);
      else loop.at(loop.nowUs + durationUs, complete);
    });
  }

  private injectFailure(description: string): Error {
    this.record(description);
    this.stopped ??= { atUs: this.loop.nowUs, task: null };
    return this.injectedError;
  }

  /** @returns the last write that it covers */
  private startFsync(durationUs: number): number {
    const { received, appended, durable, applied } = this.counts;
    const { maxBatchSize } = this;
    const count = appended - durable;
    this.record('log.commit()');
    if (this.stopped) this.violate('no fsync once the processor has stopped', 'an fsync');
    else if (this.isSyncing) this.violate('one fsync at a time', 'a second one');
    else if (this.isInProcess) this.violate('process returns before the flush starts', 'an fsync inside process');
    else if (applied === received) this.violate('no fsync while no write is waiting', 'an fsync');
    else if (maxBatchSize > 0 && count > maxBatchSize && !this.options.isMember)
      this.violate(`at most ${maxBatchSize} writes in a batch`, `${count} writes`);
    this.options.onFsync?.(count, durationUs);
    return appended;
  }

  private apply(write: number): void {
    const { counts, loop, stopped } = this;
    const expected = counts.applied + 1;
    this.record(`next.process(${write})`);
    if (write > counts.durable)
      this.violate(
        `write ${write} is passed on once it is durable`,
        'no fsync has covered it yet',
        'committed-writes-survive',
      );
    // A batch during which a callback calls `stop` may be finished.
    else if (stopped && stopped.task !== loop.taskCount)
      this.violate('nothing is passed on once the processor has stopped', `write ${write}`);
    else if (this.isInProcess) this.violate('process passes nothing on', `write ${write}`);
    else if (write !== expected)
      this.violate(`write ${expected} is passed on next`, `write ${write}`, 'consistent-order');
    if (this.violation !== null) return;
    if (write === this.options.failingApply) throw this.injectFailure('the next processor throws');
    loop.nowUs += COSTS_US.apply;
    counts.applied = write;
    this.options.onApply?.(write);
  }

  private onBatchDone(): void {
    const { counts } = this;
    this.record('onBatchDone()');
    if (this.isInProcess) this.violate('process returns before onBatchDone is called', 'a call inside process');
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
