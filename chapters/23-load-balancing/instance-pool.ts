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
   * Replaces the members with the enabled instances of a new list. An instance that is still listed keeps its in-flight
   * count and cooldown, or any change to the list would put a dead instance back into rotation.
   *
   * @lab 23.1
   */
  update(instances: readonly ServiceInstance[]): void {
    this.isListEmpty = instances.length === 0;
    // Zoowalk only: a registry loses its data more often than a service loses all its instances, so an empty list is
    // not trusted, and each member stays until a call to it fails.
    if (this.isListEmpty) return;
    const members = new Map<string, PoolMember>();
    for (const instance of instances) {
      if (!instance.enabled) continue;
      const existing = this.members.get(instance.id);
      // A different registration time means that the process has restarted, so its history no longer applies.
      const isSameRegistration = existing?.instance.registeredMs === instance.registeredMs;
      const member = existing && isSameRegistration ? existing : { instance, underWay: 0, downUntilMs: 0 };
      member.instance = instance;
      members.set(instance.id, member);
    }
    this.members = members;
  }

  /**
   * Picks the member for the next call, skipping those in cooldown. Zoowalk only: if every member is in cooldown, all
   * are candidates, because the fault is then more likely in the caller's own network.
   * @param key the routing key, passed on to `choose`
   * @throws {NoInstanceError} if the pool has no members
   * @lab 23.2
   */
  next(key?: string): PoolMember {
    const nowMs = this.options.clock.monotonicMs();
    const { all } = this;
    if (all.length === 0) throw new NoInstanceError('the service has no available instances');
    const healthy = all.filter(({ downUntilMs }) => downUntilMs <= nowMs);
    return this.options.choose(healthy.length > 0 ? healthy : all, key);
  }

  /**
   * Calls a member, and puts it into cooldown if the call fails. A call to a member that has failed is a probe. Only a
   * successful probe makes the member healthy again, since a call that began before the failure says nothing about its
   * present state.
   *
   * @lab 23.3
   */
  async call<T>(member: PoolMember, run: (instance: ServiceInstance) => Promise<T>): Promise<T> {
    const isProbe = member.downUntilMs > 0;
    // Restart the cooldown, so that no other calls follow the probe before its result is known.
    if (isProbe) this.markDown(member);
    member.underWay++;
    try {
      const result = await run(member.instance);
      if (isProbe) member.downUntilMs = 0;
      return result;
    } catch (error) {
      if (this.options.isFailure(error)) this.onFailure(member);
      throw error;
    } finally {
      member.underWay--;
    }
  }

  /** @lab 23.3 helper */
  private onFailure(member: PoolMember): void {
    this.markDown(member);
    const { id } = member.instance;
    // The failure confirms the empty list for this member, but not for a newer one with the same ID.
    if (this.isListEmpty && this.members.get(id) === member) this.members.delete(id);
  }

  /** @lab 23.3 helper */
  private markDown(member: PoolMember): void {
    const { clock, restMs } = this.options;
    member.downUntilMs = clock.monotonicMs() + restMs;
  }
}
