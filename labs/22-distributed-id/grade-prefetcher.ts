/** A test harness for `Prefetcher`, with a source whose refills complete or fail only when the check says so. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { AbortError } from '#10-client-cnxn/client-errors.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { Prefetcher, PrefetchSource } from '#22-distributed-id/id-block-allocator.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { reach } from '../runner/checks/situations.js';
import { type AllocatorModule, FakeZnode, flushPromises, operationError, PATH } from './grade-fake-znode.js';

export const PREFETCH_SITUATIONS = {
  tooFewValues: 'a refill with fewer values than waiting callers',
  failureWithWaiters: 'a refill fails while callers wait',
  backgroundFailure: 'a refill fails while no caller waits',
  abortAmongWaiters: 'one of several waiting callers aborts',
  emptyButNotLow: 'an empty source that does not report that it is low',
  alreadyAborted: 'a caller whose signal is already aborted finds no value',
  waitForRefill: 'waitForRefill() is called while a refill is in flight',
  falsyValue: 'a waiting caller gets the value 0',
} as const;

export interface SourceOptions {
  /** The source is low while it has fewer values than this. */
  readonly lowBelow: number;
  readonly firstValue: number;
}

/** What the callers have received. The contract does not say which waiting caller gets which value. */
export interface Results {
  readonly values: number[];
  readonly refillErrors: number;
  readonly abortErrors: number;
}

export class PrefetcherHarness {
  /** The number of refills started. */
  refills = 0;
  /** The number of calls to `waitForRefill` that have not resolved. */
  refillWaiters = 0;
  private remaining = 0;
  private nextValue: number;
  private callerCount = 0;
  private results = { values: [] as number[], refillErrors: 0, abortErrors: 0 };
  /** The first unexpected error that a caller received. */
  private unexpectedError: Error | null = null;
  private readonly pendingRefills: { resolve: () => void; reject: (error: Error) => void }[] = [];
  /** By name, oldest first. */
  private readonly waitingCallers = new Map<string, AbortController>();
  private readonly source: PrefetchSource<number>;
  private readonly prefetcher: Prefetcher<number>;
  private readonly attempt: Attempt;

  constructor(attempt: Attempt, module: AllocatorModule, options: SourceOptions = { lowBelow: 2, firstValue: 1 }) {
    this.attempt = attempt;
    this.nextValue = options.firstValue;
    this.source = {
      tryNext: () => (this.remaining > 0 ? this.takeNext() : null),
      isLow: () => this.remaining < options.lowBelow,
      refill: () => {
        this.refills++;
        attempt.record(`refill ${this.refills} starts`);
        return new Promise<void>((resolve, reject) => {
          this.pendingRefills.push({ resolve, reject });
        });
      },
    };
    this.prefetcher = new module.Prefetcher(new FakeZnode(0).connect(), PATH, this.source);
  }

  /** Makes `count` concurrent calls to `next`. */
  async callNext(count: number, isAborted = false): Promise<void> {
    for (let index = 0; index < count; index++) {
      const name = `caller ${++this.callerCount}`;
      const controller = new AbortController();
      this.waitingCallers.set(name, controller);
      if (isAborted) controller.abort();
      this.attempt.record(`${name} calls next()${isAborted ? ' with a signal that is already aborted' : ''}`);
      if (this.remaining === 0 && !this.source.isLow()) reach(PREFETCH_SITUATIONS.emptyButNotLow);
      this.prefetcher
        .next({ signal: controller.signal })
        .then(
          (value) => void this.results.values.push(value),
          (error: Error) => {
            if (hasErrorCode(error, ErrorCode.NoAuth)) this.results.refillErrors++;
            else if (error instanceof AbortError && controller.signal.aborted) this.results.abortErrors++;
            else this.unexpectedError ??= error;
          },
        )
        .finally(() => this.waitingCallers.delete(name));
    }
    await this.settle();
  }

  /** Calls `next` with a signal that is already aborted. */
  async callAborted(): Promise<void> {
    // The contract does not say whether this caller starts a refill of a source that is empty but not low.
    if (this.remaining === 0 && !this.source.isLow()) return;
    if (this.remaining === 0) reach(PREFETCH_SITUATIONS.alreadyAborted);
    await this.callNext(1, true);
  }

  async waitForRefill(): Promise<void> {
    this.attempt.record('waitForRefill() is called');
    if (this.pendingRefills.length > 0) reach(PREFETCH_SITUATIONS.waitForRefill);
    this.refillWaiters++;
    void this.prefetcher.waitForRefill().then(() => this.refillWaiters--);
    await this.settle();
  }

  /** Completes all refills in flight, adding `count` values in total. */
  async completeRefills(count: number): Promise<void> {
    if (this.pendingRefills.length === 0) return;
    this.attempt.record(`the refill completes with ${count} values`);
    if (count < this.waitingCallers.size) reach(PREFETCH_SITUATIONS.tooFewValues);
    if (count > 0 && this.nextValue === 0 && this.waitingCallers.size > 0) reach(PREFETCH_SITUATIONS.falsyValue);
    this.remaining += count;
    for (const { resolve } of this.pendingRefills.splice(0)) resolve();
    await this.settle();
  }

  /** Fails all refills in flight. */
  async failRefills(): Promise<void> {
    if (this.pendingRefills.length === 0) return;
    this.attempt.record('the refill fails');
    reach(PREFETCH_SITUATIONS[this.waitingCallers.size > 0 ? 'failureWithWaiters' : 'backgroundFailure']);
    for (const { reject } of this.pendingRefills.splice(0)) reject(operationError(ErrorCode.NoAuth, 'setData'));
    await this.settle();
  }

  /** Aborts one of the waiting callers, if there are any. */
  async abortCaller(index: number): Promise<void> {
    const [name, controller] = [...this.waitingCallers][index % this.waitingCallers.size] ?? [];
    if (!controller) return;
    this.attempt.record(`${name} aborts`);
    if (this.waitingCallers.size > 1) reach(PREFETCH_SITUATIONS.abortAmongWaiters);
    controller.abort();
    await this.settle();
  }

  /** Returns and clears the results. */
  drainResults(): Results {
    const { results } = this;
    this.results = { values: [], refillErrors: 0, abortErrors: 0 };
    results.values.sort((a, b) => a - b);
    return results;
  }

  private takeNext(): number {
    this.remaining--;
    return this.nextValue++;
  }

  private async settle(): Promise<void> {
    await flushPromises();
    if (this.unexpectedError) throw this.unexpectedError;
  }
}
