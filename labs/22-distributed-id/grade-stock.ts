/** A test harness for `Prefetcher`, with a source whose refills complete or fail only when the check says so. */
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { AbortError, OperationError } from '#10-client-cnxn/client-errors.js';
import type { Prefetcher, PrefetchSource } from '#22-distributed-id/id-block-allocator.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type NumbersModule, OneNode, PATH } from './grade-node.js';

const LOW = 2;

export class StockUnderTest {
  /** The number of refills started. */
  refills = 0;
  private left = 0;
  private last = 0;
  private asked = 0;
  private told: string[] = [];
  /** The first unexpected error that a caller received. */
  private mistake: Error | null = null;
  private underWay: { resolve: () => void; reject: (error: Error) => void }[] = [];
  private readonly patience: AbortController[] = [];
  private readonly supply: Prefetcher<number>;
  private readonly attempt: Attempt;

  constructor(attempt: Attempt, { Prefetcher }: NumbersModule) {
    this.attempt = attempt;
    const stock: PrefetchSource<number> = {
      tryNext: () => (this.left > 0 ? this.takeLast() : null),
      isLow: () => this.left < LOW,
      refill: () => {
        this.refills++;
        attempt.record(`refill ${this.refills} starts`);
        return new Promise<void>((resolve, reject) => {
          this.underWay.push({ resolve, reject });
        });
      },
    };
    this.supply = new Prefetcher(new OneNode(0).client, PATH, stock);
  }

  /** Makes `count` concurrent calls to `next`. */
  async ask(count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      const name = `caller ${++this.asked}`;
      const controller = new AbortController();
      this.patience.push(controller);
      this.attempt.record(`${name} calls next()`);
      this.supply.next({ signal: controller.signal }).then(
        (number) => this.tell(`${name}: ${number}`),
        (error: Error) => {
          if (error instanceof OperationError) this.tell(`${name}: ${errorCodeName(error.code)}`);
          else if (error instanceof AbortError) this.tell(`${name}: AbortError`);
          else this.mistake ??= error;
        },
      );
    }
    await this.promisesRunOn();
  }

  /** Completes all refills in flight, adding `count` values in total. */
  async arrive(count: number): Promise<void> {
    if (this.underWay.length === 0) return;
    this.attempt.record(`the refill completes with ${count} values`);
    this.left += count;
    for (const { resolve } of this.underWay.splice(0)) resolve();
    await this.promisesRunOn();
  }

  /** Fails all refills in flight. */
  async fail(): Promise<void> {
    if (this.underWay.length === 0) return;
    this.attempt.record('the refill fails');
    const about = { operation: 'setData', path: PATH, isSent: false, outcome: 'notDone' } as const;
    for (const { reject } of this.underWay.splice(0)) reject(new OperationError(ErrorCode.NoAuth, about));
    await this.promisesRunOn();
  }

  /** Aborts a recent call, counting back from the latest. */
  async giveUp(fromLast: number): Promise<void> {
    const controller = this.patience.at(-fromLast);
    if (!controller) return;
    this.attempt.record(`caller ${this.patience.length - fromLast + 1} aborts`);
    controller.abort();
    await this.promisesRunOn();
  }

  /** Returns and clears the results that callers have received. */
  takeTold(): string[] {
    const { told } = this;
    this.told = [];
    return told;
  }

  private takeLast(): number {
    this.left--;
    return ++this.last;
  }

  private async promisesRunOn(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    if (this.mistake) throw this.mistake;
  }

  private tell(what: string): void {
    this.told.push(what);
  }
}
