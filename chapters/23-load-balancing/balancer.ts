/**
 * A client-side load balancer that distributes a process's calls among the instances of a service.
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
  /** How to pick an instance for each call: the name of a built-in strategy, or a function. Default: `twoChoices`. */
  readonly strategy?: StrategyName | Strategy;
  /** The cooldown: how long an instance is skipped after a call to it has failed. Default: 5000. */
  readonly restMs?: number;
  /**
   * Whether an error counts as a failure of the instance. By default, every error does except an `AbortError`, which
   * the caller caused.
   */
  readonly isFailure?: (error: unknown) => boolean;
}

export interface BalancedCallOptions {
  /** The routing key. With `consistentHash`, calls with the same key go to the same instance. */
  readonly key?: string;
  /**
   * The maximum number of attempts, each with a newly picked instance. Use more than 1 only for idempotent calls.
   * Default: 1.
   */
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

/** Distributes calls among the instances of a service, and temporarily skips instances that fail. Returned by `ServiceDiscovery.find`. */
export class Balancer {
  private readonly pool: InstancePool;
  private readonly isFailure: (error: unknown) => boolean;

  /** @throws {InvalidArgumentError} if an option is invalid */
  constructor({ clock, random }: Pick<World, 'clock' | 'random'>, options: BalancerOptions = {}) {
    checkOptions('the options of a balancer', options, BALANCER_OPTIONS);
    const { strategy = 'twoChoices', restMs = 5000, isFailure = isNotAbortError } = options;
    const choose = typeof strategy === 'string' ? strategies[strategy](random) : strategy;
    this.pool = new InstancePool({ clock, choose, restMs, isFailure });
    this.isFailure = isFailure;
  }

  /** The enabled instances, including those in cooldown. */
  get instances(): ServiceInstance[] {
    return this.pool.all.map(({ instance }) => instance);
  }

  /**
   * Replaces the list of instances. After an empty list, each known instance is kept until a call to it fails. A
   * balancer returned by `find` is updated automatically.
   */
  update(instances: readonly ServiceInstance[]): void {
    this.pool.update(instances);
  }

  /**
   * Picks an instance and calls it.
   * @param run performs the call. A rejection counts as a failure of the instance, subject to `isFailure`.
   * @returns the result of `run`
   * @example
   * ```ts
   * const balance = await payout.call(async ({ address, port }) => {
   *   const response = await fetch(`http://${address}:${port}/balance`, { signal: AbortSignal.timeout(1000) });
   *   return response.json();
   * }, { tries: 3 }); // a read is safe to retry
   * ```
   * @throws the error from the last attempt
   * @throws {NoInstanceError} if the service has no instances
   */
  async call<T>(run: (instance: ServiceInstance) => Promise<T>, options: BalancedCallOptions = {}): Promise<T> {
    checkArgument('run', run, aFunction);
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
