/** A test harness for `Prefetcher`, with a source whose refills complete or fail only when the check says so. */
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { AbortError, OperationError } from '#10-client-cnxn/client-errors.js';
import type { Prefetcher, PrefetchSource } from '#22-distributed-id/id-block-allocator.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type AllocatorModule, FakeZnode, PATH } from './grade-fake-znode.js';

const LOW = 2;

export class PrefetcherHarness {
  /** The number of refills started. */
  refills = 0;
  private remaining = 0;
  private last = 0;
  private callerCount = 0;
  private results: string[] = [];
  /** The first unexpected error that a caller received. */
  private unexpectedError: Error | null = null;
  private pendingRefills: { resolve: () => void; reject: (error: Error) => void }[] = [];
  private readonly controllers: AbortController[] = [];
  private readonly prefetcher: Prefetcher<number>;
  private readonly attempt: Attempt;

  constructor(attempt: Attempt, { Prefetcher }: AllocatorModule) {
    this.attempt = attempt;
    const source: PrefetchSource<number> = {
      tryNext: () => (this.remaining > 0 ? this.takeNext() : null),
      isLow: () => this.remaining < LOW,
      refill: () => {
        this.refills++;
        attempt.record(`refill ${this.refills} starts`);
        return new Promise<void>((resolve, reject) => {
          this.pendingRefills.push({ resolve, reject });
        });
      },
    };
    this.prefetcher = new Prefetcher(new FakeZnode(0).client, PATH, source);
  }

  /** Makes `count` concurrent calls to `next`. */
  async callNext(count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      const name = `caller ${++this.callerCount}`;
      const controller = new AbortController();
      this.controllers.push(controller);
      this.attempt.record(`${name} calls next()`);
      this.prefetcher.next({ signal: controller.signal }).then(
        (number) => this.recordResult(`${name}: ${number}`),
        (error: Error) => {
          if (error instanceof OperationError) this.recordResult(`${name}: ${errorCodeName(error.code)}`);
          else if (error instanceof AbortError) this.recordResult(`${name}: AbortError`);
          else this.unexpectedError ??= error;
        },
      );
    }
    await this.flushPromises();
  }

  /** Completes all refills in flight, adding `count` values in total. */
  async completeRefills(count: number): Promise<void> {
    if (this.pendingRefills.length === 0) return;
    this.attempt.record(`the refill completes with ${count} values`);
    this.remaining += count;
    for (const { resolve } of this.pendingRefills.splice(0)) resolve();
    await this.flushPromises();
  }

  /** Fails all refills in flight. */
  async fail(): Promise<void> {
    if (this.pendingRefills.length === 0) return;
    this.attempt.record('the refill fails');
    const status = { operation: 'setData', path: PATH, isSent: false, outcome: 'notDone' } as const;
    for (const { reject } of this.pendingRefills.splice(0)) reject(new OperationError(ErrorCode.NoAuth, status));
    await this.flushPromises();
  }

  /** Aborts a recent call, counting back from the latest. */
  async abortCaller(fromLast: number): Promise<void> {
    const controller = this.controllers.at(-fromLast);
    if (!controller) return;
    this.attempt.record(`caller ${this.controllers.length - fromLast + 1} aborts`);
    controller.abort();
    await this.flushPromises();
  }

  /** Returns and clears the results that callers have received. */
  drainResults(): string[] {
    const { results } = this;
    this.results = [];
    return results;
  }

  private takeNext(): number {
    this.remaining--;
    return ++this.last;
  }

  private async flushPromises(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    if (this.unexpectedError) throw this.unexpectedError;
  }

  private recordResult(result: string): void {
    this.results.push(result);
  }
}
