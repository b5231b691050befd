/** Programs that ask a supply for one number after the other, and a stock that is refilled when the check says so. */
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { AbortError, OperationError } from '#10-client-cnxn/client-errors.js';
import type { Prefetcher, PrefetchSource } from '#22-distributed-id/id-block-allocator.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type NumbersModule, OneNode, PATH } from './grade-node.js';

const LOW = 2;

export class StockUnderTest {
  /** How many refills have begun. */
  refills = 0;
  private left = 0;
  private last = 0;
  private asked = 0;
  private told: string[] = [];
  /** What no program should be told. */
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
        attempt.record(`refill ${this.refills} begins`);
        return new Promise<void>((resolve, reject) => {
          this.underWay.push({ resolve, reject });
        });
      },
    };
    this.supply = new Prefetcher(new OneNode(0).client, PATH, stock);
  }

  /** So many programs ask for a number at once. */
  async ask(count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      const name = `program ${++this.asked}`;
      const controller = new AbortController();
      this.patience.push(controller);
      this.attempt.record(`${name} asks`);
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

  /** All refills that are under way are done. */
  async arrive(count: number): Promise<void> {
    if (this.underWay.length === 0) return;
    this.attempt.record(`${count} numbers arrive`);
    this.left += count;
    for (const { resolve } of this.underWay.splice(0)) resolve();
    await this.promisesRunOn();
  }

  /** All refills that are under way fail. */
  async fail(): Promise<void> {
    if (this.underWay.length === 0) return;
    this.attempt.record('the refill fails');
    const about = { operation: 'setData', path: PATH, isSent: false, outcome: 'notDone' } as const;
    for (const { reject } of this.underWay.splice(0)) reject(new OperationError(ErrorCode.NoAuth, about));
    await this.promisesRunOn();
  }

  /** One of the latest has waited for long enough. */
  async giveUp(fromLast: number): Promise<void> {
    const controller = this.patience.at(-fromLast);
    if (!controller) return;
    this.attempt.record(`program ${this.patience.length - fromLast + 1} gives up`);
    controller.abort();
    await this.promisesRunOn();
  }

  /** What the programs were told since the last time. */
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
