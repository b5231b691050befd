/**
 * A client-side load balancer that distributes a process's calls among the instances of a service.
 *
 * @apache curator.ServiceProvider
 */

import type { Log, World } from '#00-introduction/world.js';
import { AbortError, OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions, milliseconds, withinLimits } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { InstancePool } from '#23-load-balancing/instance-pool.js';
import type { ServiceInstance } from '#23-load-balancing/registry/service-instance.js';
import { type Candidate, type Strategy, type StrategyName, strategies } from '#23-load-balancing/strategies.js';
import { Emitter } from '#runtime/emitter.js';
import { aFunction, aString, integerInRange, type OptionSchema } from '#runtime/option-validation.js';

/** A candidate as a custom strategy receives it. */
export interface LoadedCandidate extends Candidate {
  /** The number of this balancer's calls to the instance that are in flight. */
  readonly inFlight: number;
}

/** Picks one of the candidates, which are never empty. `key` is the routing key of the call. */
export type CustomStrategy = <C extends LoadedCandidate>(candidates: readonly C[], key: string | undefined) => C;

/** Performs one attempt of a call. `signal` is present if the call has a `signal` or a `timeoutMs`. */
export type BalancedCall<T> = (instance: ServiceInstance, signal?: AbortSignal) => Promise<T>;

/** The events of `Balancer.on`, with the arguments of their listeners. */
export interface BalancerEvents {
  /** The registry's list has changed. Unlike `Balancer.instances`, it includes disabled instances and can be empty. */
  change: [instances: readonly ServiceInstance[]];
  /** The balancer gets no more updates. */
  close: [];
}

export interface BalancerOptions {
  /** How to pick an instance for each call: the name of a built-in strategy, or a function. Default: `twoChoices`. */
  readonly strategy?: StrategyName | CustomStrategy;
  /** How long an instance is skipped after a call to it has failed. Default: 5000. */
  readonly cooldownMs?: number;
  /**
   * Whether an error counts as a failure of the instance. By default, every error does except an `AbortError`, which
   * the caller caused.
   */
  readonly isFailure?: (error: unknown) => boolean;
}

/** Options for `Balancer.call`. `signal` and `timeoutMs` limit all attempts together. By default, there is no timeout. */
export interface BalancedCallOptions extends CallOptions {
  /** The routing key. With `consistentHash`, calls with the same key go to the same instance. */
  readonly key?: string;
  /**
   * The maximum number of attempts, each with a newly picked instance. Use more than 1 only for idempotent calls.
   * Default: 1.
   */
  readonly maxAttempts?: number;
}

export const BALANCER_OPTIONS: OptionSchema<BalancerOptions> = {
  strategy: {
    expected: `a function, or one of ${Object.keys(strategies).join(', ')}`,
    matches: (value) => aFunction.matches(value) || Object.hasOwn(strategies, value as string),
  },
  cooldownMs: milliseconds(0),
  isFailure: aFunction,
};
const BALANCED_CALL_OPTIONS: OptionSchema<BalancedCallOptions> = {
  key: aString,
  maxAttempts: integerInRange(1, Number.MAX_SAFE_INTEGER),
  ...CALL_OPTIONS,
};

/** Distributes calls among the instances of a service, and temporarily skips instances that fail. Returned by `ServiceDiscovery.find`. */
export class Balancer extends Emitter<BalancerEvents> implements AsyncDisposable {
  /**
   * Throws once the list that feeds this balancer has stopped updating.
   * @internal
   */
  checkSource: () => unknown = () => {};
  private readonly world: Pick<World, 'clock'>;
  private isClosed = false;
  private readonly pool: InstancePool;
  private readonly isFailure: (error: unknown) => boolean;

  /** @throws {InvalidArgumentError} if an option is invalid */
  constructor(world: Pick<World, 'clock' | 'random'> & { readonly log?: Log }, options: BalancerOptions = {}) {
    super(world.log ?? RETHROWING_LOG);
    const { clock, random } = world;
    this.world = world;
    checkOptions('the options of a balancer', options, BALANCER_OPTIONS);
    const { strategy = 'twoChoices', cooldownMs = 5000, isFailure = isNotAbortError } = options;
    const choose = typeof strategy === 'string' ? strategies[strategy](random) : withInFlight(strategy);
    this.pool = new InstancePool({ clock, choose, restMs: cooldownMs, isFailure });
    this.isFailure = isFailure;
  }

  /** The enabled instances, including those in cooldown. */
  get instances(): ServiceInstance[] {
    this.checkSource();
    return this.pool.all.map(({ instance }) => instance);
  }

  /**
   * Replaces the list of instances. After an empty list, each known instance is kept until a call to it fails. A
   * balancer returned by `find` is updated automatically.
   */
  update(instances: readonly ServiceInstance[]): void {
    this.pool.update(instances);
    this.emit('change', instances);
  }

  /** Stops watching the service, after which a balancer from `find` refuses new calls. Idempotent. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.emit('close');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  /**
   * Picks an instance and calls it.
   * @param run performs the call. A rejection counts as a failure of the instance, subject to `isFailure`, and
   * so does a timeout. If the call has limits, `run` also receives a signal that they abort.
   * @returns the result of `run`
   * @example
   * ```ts
   * const balance = await payout.call(async ({ address, port }, signal) => {
   *   const response = await fetch(`http://${address}:${port}/balance`, { signal });
   *   return response.json();
   * }, { maxAttempts: 3, timeoutMs: 3000 }); // a read is safe to retry
   * ```
   * @throws the error from the last attempt
   * @throws {NoInstanceError} if the service has no instances
   * @throws {OperationError} if the balancer comes from `find`, and is closed or its client's last session has ended
   */
  async call<T>(run: BalancedCall<T>, options: BalancedCallOptions = {}): Promise<T> {
    checkArgument('run', run, aFunction);
    checkOptions('the options of call', options, BALANCED_CALL_OPTIONS);
    const { key, maxAttempts = 1 } = options;
    return withinLimits(this.world, CALL, options, async (signal) => {
      for (let attempt = 1; ; attempt++) {
        this.checkSource();
        const member = this.pool.next(key);
        try {
          return await this.pool.call(member, signal ? (instance) => runUntilAborted(run, instance, signal) : run);
        } catch (error) {
          const canRetry = attempt < maxAttempts && !signal?.aborted && this.pool.all.length > 0;
          if (!canRetry || !this.isFailure(error)) throw error;
        }
      }
    });
  }
}

/** Without a log, the error of a listener becomes an unhandled rejection. */
const RETHROWING_LOG: Log = { info: () => {}, warn: () => {}, error: (_, error) => void Promise.reject(error) };

const CALL = { operation: 'call', path: undefined, isSent: true, outcome: 'unknown' } as const;

/** Rejects on an abort even if `run` ignores the signal, so that the pool learns of a timeout. */
function runUntilAborted<T>(run: BalancedCall<T>, instance: ServiceInstance, signal: AbortSignal): Promise<T> {
  let abort = (): void => {};
  return new Promise<T>((resolve, reject) => {
    abort = () => reject(signal.reason instanceof OperationError ? signal.reason : new AbortError(CALL, signal.reason));
    signal.addEventListener('abort', abort);
    Promise.resolve(run(instance, signal)).then(resolve, reject);
  }).finally(() => signal.removeEventListener('abort', abort));
}

/** Adds `inFlight` to the pool's own objects, because a strategy may remember a candidate by its identity. */
const withInFlight =
  (strategy: CustomStrategy): Strategy =>
  (candidates, key) =>
    strategy(
      candidates.map((candidate) => Object.assign(candidate, { inFlight: candidate.underWay })),
      key,
    );

const isNotAbortError = (error: unknown): boolean => !(error instanceof Error && error.name === 'AbortError');
