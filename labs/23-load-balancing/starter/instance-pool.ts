/**
 * One caller's view of the instances of a service.
 *
 * There are two sources of information, and both can be stale: the registry's list and the results of recent calls. The
 * list determines which instances are members of the pool. Failed calls put a member into a cooldown, during which it
 * is skipped.
 *
 * Invariant: as long as some instance may be alive, a call is attempted.
 *
 * @apache curator.DownInstancePolicy
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import type { Clock } from '#00-introduction/world.js';
import type { ServiceInstance } from '#23-load-balancing/registry/service-instance.js';
import type { Candidate, Strategy } from '#23-load-balancing/strategies.js';

/** Thrown by `Balancer.call` when the service has no available instances. */
export class NoInstanceError extends Error {
  override readonly name = 'NoInstanceError';
}

export interface PoolMember extends Candidate {
  instance: ServiceInstance;
  /** The number of calls in flight. */
  underWay: number;
  /** The end of the cooldown that followed a failed call, or 0 if the member is healthy. */
  downUntilMs: number;
}

export interface InstancePoolOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly choose: Strategy;
  /** The cooldown: how long a member is skipped after a call to it has failed. */
  readonly restMs: number;
  /** Whether an error counts as a failure of the member. */
  readonly isFailure: (error: unknown) => boolean;
}

export class InstancePool {
  private readonly options: InstancePoolOptions;
  /** Keyed by instance ID. */
  private members = new Map<string, PoolMember>();
  /** Whether the latest list was empty, in which case `members` comes from an earlier list. */
  private isListEmpty = false;

  constructor(options: InstancePoolOptions) {
    this.options = options;
  }

  get all(): PoolMember[] {
    return [...this.members.values()];
  }

  /**
   * Applies a new list of instances. A member whose instance is missing from the list, or is not `enabled`, is removed.
   *
   * An existing member remains the same object and keeps its in-flight count and cooldown, but gets the updated
   * instance. The exception is a different `registeredMs`, which means that the process has restarted. Like any
   * instance not seen before, it then becomes a new member with no history.
   *
   * An empty list is not trusted, because a registry loses its data more often than a service loses all its instances.
   * In that case every member is kept until a call to it fails.
   *
   * @lab 23.1
   */
  update(instances: readonly ServiceInstance[]): void {
    throw new Error('lab 23.1 is not written yet: InstancePool.update');
  }

  /**
   * Picks the member for the next call, with one call to `choose`. A member in cooldown is a candidate only if every
   * member is in cooldown, because the fault may then be in the caller's own network.
   * @param key the routing key, passed on to `choose`
   * @throws {NoInstanceError} if the pool has no members
   * @lab 23.2
   */
  next(key?: string): PoolMember {
    throw new Error('lab 23.2 is not written yet: InstancePool.next');
  }

  /**
   * Calls a member. The call counts toward the member's `underWay` from the moment `run` is called until it settles.
   *
   * A failure is an error for which `isFailure` is true. Each one leaves the member in cooldown for `restMs` from then.
   * If the latest list is empty at that time, the member also leaves the pool; no other member does.
   *
   * A call to a member that has failed and not yet recovered is a probe. So that no other calls follow before its
   * result is known, the member is in cooldown for `restMs` from the start of a probe. Only a successful probe makes
   * the member healthy or shortens its cooldown. If another call failed while that probe was in flight, the evidence
   * conflicts, and the pool may instead leave the cooldown as it is.
   *
   * @returns the result of `run`
   * @throws the error from `run`
   * @lab 23.3
   */
  async call<T>(member: PoolMember, run: (instance: ServiceInstance) => Promise<T>): Promise<T> {
    throw new Error('lab 23.3 is not written yet: InstancePool.call');
  }
}
