/**
 * Those who offer a service, as one caller knows them.
 *
 * Two things are known, and both are old. The list says who was there a moment ago; the calls say who has answered. The list
 * decides who may be asked, and the calls who of these is left out for a while.
 *
 * Invariant: as long as somebody may be there, somebody is asked.
 *
 * @apache curator.DownInstancePolicy
 */
import type { Clock } from '#00-introduction/world.js';
import type { ServiceInstance } from '#23-load-balancing/service-instance.js';
import type { Candidate, Strategy } from '#23-load-balancing/strategies.js';

/** Nobody offers the service. */
export class NoInstanceError extends Error {
  override readonly name = 'NoInstanceError';
}

export interface PoolMember extends Candidate {
  instance: ServiceInstance;
  /** So many calls have not ended yet. */
  underWay: number;
  /** A call has failed, and the member is left out until then; 0 when all is well. */
  downUntilMs: number;
}

export interface InstancePoolOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly choose: Strategy;
  /** So long a member is left out after a call to it has failed. */
  readonly restMs: number;
  /** Whether an error is the fault of the member. */
  readonly isFailure: (error: unknown) => boolean;
}

export class InstancePool {
  private readonly options: InstancePoolOptions;
  /** By the ids of their instances. */
  private members = new Map<string, PoolMember>();
  /** The last list was empty, and these are from the one before. */
  private isListEmpty = false;

  constructor(options: InstancePoolOptions) {
    this.options = options;
  }

  get all(): PoolMember[] {
    return [...this.members.values()];
  }

  /**
   * Takes a new list. Whoever is not in it, or is not `enabled`, is no member any more.
   *
   * Whoever is a member already stays the same one, with its calls and its rest, even if something about the instance is new.
   * But another `registeredMs` means that the program was started again: then it is a new member, as is everybody else, and
   * nothing is known of it.
   *
   * An empty list is not believed. More often than a service loses all its members, a registry loses its data. So all stay,
   * each until a call to it fails.
   *
   * @lab 23.1
   */
  update(instances: readonly ServiceInstance[]): void {
    this.isListEmpty = instances.length === 0;
    if (this.isListEmpty) return;
    const members = new Map<string, PoolMember>();
    for (const instance of instances) {
      if (!instance.enabled) continue;
      const existing = this.members.get(instance.id);
      const isSameRegistration = existing?.instance.registeredMs === instance.registeredMs;
      const member = existing && isSameRegistration ? existing : { instance, underWay: 0, downUntilMs: 0 };
      member.instance = instance;
      members.set(instance.id, member);
    }
    this.members = members;
  }

  /**
   * Who is asked next: `choose` has the choice among those that don't rest. When all of them rest, it has the choice among
   * all: perhaps it is this program's own network that fails.
   * @param key what the call is about, for `choose`
   * @throws {NoInstanceError} there is no member
   * @lab 23.2
   */
  next(key?: string): PoolMember {
    const nowMs = this.options.clock.monotonicMs();
    const { all } = this;
    if (all.length === 0) throw new NoInstanceError('nobody offers the service');
    const healthy = all.filter(({ downUntilMs }) => downUntilMs <= nowMs);
    return this.options.choose(healthy.length > 0 ? healthy : all, key);
  }

  /**
   * Makes a call to a member. It is `underWay` until it has ended, in whatever way.
   *
   * If it fails by the member's fault, the member rests for `restMs` from then on. If the last list was empty, it also leaves;
   * a younger member with the same id stays.
   *
   * A member that has failed is on trial when it is asked again: it rests anew from the beginning of the call, lest others
   * follow before it has answered. If it answers, its rest is over. Only that ends it: not the answer to a call from before the
   * failure, nor an error that is not the member's fault.
   *
   * @returns what `run` gives
   * @throws what `run` is rejected with
   * @lab 23.3
   */
  async call<T>(member: PoolMember, run: (instance: ServiceInstance) => Promise<T>): Promise<T> {
    const isProbe = member.downUntilMs > 0;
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
    if (this.isListEmpty && this.members.get(id) === member) this.members.delete(id);
  }

  /** @lab 23.3 helper */
  private markDown(member: PoolMember): void {
    const { clock, restMs } = this.options;
    member.downUntilMs = clock.monotonicMs() + restMs;
  }
}
