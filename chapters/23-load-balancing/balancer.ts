/**
 * Divides the calls of one program among those who offer a service.
 *
 * @apache curator.ServiceProvider
 */

import type { World } from '#00-introduction/world.js';
import { milliseconds } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { InstancePool } from '#23-load-balancing/instance-pool.js';
import type { ServiceInstance } from '#23-load-balancing/service-instance.js';
import { type Strategy, type StrategyName, strategies } from '#23-load-balancing/strategies.js';
import { aFunction, aString, integerInRange, type OptionSchema } from '#runtime/option-validation.js';

export interface BalancerOptions {
  /** Who is asked next: one of ours by its name, or your own. Default: `twoChoices`. */
  readonly strategy?: StrategyName | Strategy;
  /** So long a member is left out after a call to it has failed. Default: 5000. */
  readonly restMs?: number;
  /** Whether an error is the fault of the member. Default: all are but an `AbortError`, which is the caller's own. */
  readonly isFailure?: (error: unknown) => boolean;
}

export interface BalancedCallOptions {
  /** What the call is about: with `consistentHash`, calls with the same key go to the same member. */
  readonly key?: string;
  /** So many members are asked, one after the other, until one answers. Only for what may be done twice. Default: 1. */
  readonly tries?: number;
}

const BALANCER_OPTIONS: OptionSchema<BalancerOptions> = {
  strategy: {
    expected: `a function, or one of ${Object.keys(strategies).join(', ')}`,
    matches: (value) => aFunction.matches(value) || Object.hasOwn(strategies, value as string),
  },
  restMs: milliseconds(0),
  isFailure: aFunction,
};
const CALL_OPTIONS: OptionSchema<BalancedCallOptions> = {
  key: aString,
  tries: integerInRange(1, Number.MAX_SAFE_INTEGER),
};

export class Balancer {
  private readonly pool: InstancePool;
  private readonly isFailure: (error: unknown) => boolean;

  /** @throws {InvalidArgumentError} */
  constructor({ clock, random }: Pick<World, 'clock' | 'random'>, options: BalancerOptions = {}) {
    checkOptions('the options of a balancer', options, BALANCER_OPTIONS);
    const { strategy = 'twoChoices', restMs = 5000, isFailure = isNotAbortError } = options;
    const choose = typeof strategy === 'string' ? strategies[strategy](random) : strategy;
    this.pool = new InstancePool({ clock, choose, restMs, isFailure });
    this.isFailure = isFailure;
  }

  /** Those who may be asked. */
  get instances(): ServiceInstance[] {
    return this.pool.all.map(({ instance }) => instance);
  }

  /** Takes a new list, if it is not empty. What `find` gives does that by itself. */
  update(instances: readonly ServiceInstance[]): void {
    this.pool.update(instances);
  }

  /**
   * Calls one of the members.
   * @param run makes the call; the member has answered when its promise fulfils
   * @returns what `run` gives
   * @example
   * ```ts
   * const balance = await payout.call(async ({ address, port }) => {
   *   const response = await fetch(`http://${address}:${port}/balance`, { signal: AbortSignal.timeout(1000) });
   *   return response.json();
   * }, { tries: 3 }); // it only reads
   * ```
   * @throws what the last `run` is rejected with
   * @throws {NoInstanceError}
   */
  async call<T>(run: (instance: ServiceInstance) => Promise<T>, options: BalancedCallOptions = {}): Promise<T> {
    checkArgument('what makes the call', run, aFunction);
    checkOptions('the options of call', options, CALL_OPTIONS);
    const { key, tries = 1 } = options;
    for (let attempt = 1; ; attempt++) {
      const member = this.pool.next(key);
      try {
        return await this.pool.call(member, run);
      } catch (error) {
        if (attempt === tries || !this.isFailure(error) || this.pool.all.length === 0) throw error;
      }
    }
  }
}

const isNotAbortError = (error: unknown): boolean => !(error instanceof Error && error.name === 'AbortError');
