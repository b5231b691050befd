/** A test harness for the learner's `InstancePool`, with calls that end only when the check says so. */
import type { InstancePool, PoolMember } from '#23-load-balancing/instance-pool.js';
import type { ServiceInstance } from '#23-load-balancing/registry/service-instance.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type PoolModule = typeof import('#23-load-balancing/instance-pool.js');

export const COOLDOWN_MS = 1000;

/** How a call ends. */
export type Ending = 'succeeds' | ErrorEnding;
type ErrorEnding = 'fails' | 'is aborted';

export interface Call {
  readonly member: PoolMember;
  /** Whether the member had failed, and not yet recovered, when the call began. */
  readonly isProbe: boolean;
  /** How many calls to the member had failed when the call began. */
  readonly earlierFailures: number;
  /** @returns the reply or the error that `run` settles with */
  readonly end: (ending: Ending) => unknown;
  readonly ended: Promise<string>;
}

class CallerAbortError extends Error {}

export const instance = (id: string, changes: Partial<ServiceInstance> = {}): ServiceInstance => ({
  name: 'payout',
  id,
  address: id,
  port: 8080,
  sslPort: null,
  payload: null,
  registeredMs: 1,
  enabled: true,
  ...changes,
});

export class PoolHarness {
  readonly pool: InstancePool;
  /** The calls in flight, oldest first. */
  readonly calls: Call[] = [];
  nowMs = 10_000;
  /** The members as `run` last saw them, which is what a call that it makes itself would find. */
  statesDuringRun: string[] = [];
  private readonly attempt: Attempt;
  private readonly failures = new Map<PoolMember, number>();
  /** The candidates and the key most recently passed to `choose`. */
  private lastCandidates: string[] = [];
  /** The results of `choose` during the latest call to `next`. */
  private chosen: unknown[] = [];

  constructor(attempt: Attempt, { InstancePool }: PoolModule, cooldownMs = COOLDOWN_MS) {
    this.attempt = attempt;
    this.pool = new InstancePool({
      clock: { monotonicMs: () => this.nowMs },
      restMs: cooldownMs,
      isFailure: (error) => !(error instanceof CallerAbortError),
      choose: (candidates, key) => {
        this.lastCandidates = candidates.map(({ instance: { id }, underWay }) => `${id} (${underWay})`).sort();
        if (key !== undefined) this.lastCandidates.push(`for ${key}`);
        const candidate = sortedById(candidates)[candidates.length >> 1];
        if (!candidate) return attempt.fail('at least one candidate', 'none', 'the arguments of choose');
        this.chosen.push(candidate);
        return candidate;
      },
    });
  }

  update(...instances: readonly ServiceInstance[]): void {
    const texts = instances.map(({ id, enabled, registeredMs, payload }) =>
      [
        id,
        enabled ? '' : ' (not enabled)',
        registeredMs === 1 ? '' : ` (registered at ${registeredMs})`,
        payload ? ` (payload ${payload})` : '',
      ].join(''),
    );
    this.attempt.record(`update([${texts.join(', ')}])`);
    this.pool.update(instances);
  }

  wait(ms: number): void {
    this.attempt.record(`${ms} ms pass`);
    this.nowMs += ms;
  }

  /** Calls `next`. @returns the candidates passed to `choose`, each with its number of calls in flight */
  candidates(key?: string): string {
    this.attempt.record(`next(${key === undefined ? '' : `'${key}'`})`);
    this.next(key);
    return this.lastCandidates.join(', ');
  }

  /**
   * Starts a call to the member that `pick` returns.
   * @returns the ID that was called, or null if the pool is empty
   */
  async startCall(id: string): Promise<string | null> {
    const member = this.pick(id);
    if (!member) return null;
    const calledId = member.instance.id;
    this.attempt.record(`call(${calledId}, …)`);
    let end = (_ending: Ending): unknown => undefined;
    const reply = new Promise<string>((resolve, reject) => {
      end = (ending) => {
        if (ending === 'succeeds') {
          resolve(`the reply from ${calledId}`);
          return `the reply from ${calledId}`;
        }
        const error = errorOf(ending, calledId);
        reject(error);
        return error;
      };
    });
    const isProbe = member.downUntilMs !== 0;
    const ended = this.pool.call(member, (target) => {
      if (target !== member.instance)
        this.attempt.fail('the instance of the member', 'a different instance', 'the argument of run');
      this.statesDuringRun = this.states;
      return reply;
    });
    this.calls.push({ member, isProbe, earlierFailures: this.failuresOf(member), end, ended });
    // The call has not ended yet, so any rejection at this point comes from the learner's code.
    await Promise.race([ended, flushMicrotasks()]);
    return calledId;
  }

  /**
   * Makes a call whose `run` throws instead of returning a promise.
   * @returns the caller's error message, or null if the pool is empty
   */
  async callThrowing(id: string, ending: ErrorEnding): Promise<string | null> {
    const member = this.pick(id);
    if (!member) return null;
    const calledId = member.instance.id;
    this.attempt.record(`call(${calledId}, …), whose run throws synchronously: the call ${ending}`);
    if (ending === 'fails') this.failures.set(member, this.failuresOf(member) + 1);
    const error = errorOf(ending, calledId);
    const ended = this.pool.call<string>(member, () => {
      throw error;
    });
    return resultOf(ended, error);
  }

  /**
   * Ends a call that is in flight.
   * @param callIndex the index of the call, oldest first
   * @returns the caller's result or error message, or null if there is no such call
   */
  async end(ending: Ending, callIndex = 0): Promise<string | null> {
    const [call] = this.calls.splice(callIndex, 1);
    if (!call) return null;
    const { member } = call;
    this.attempt.record(`the call to ${member.instance.id} ${ending}`);
    if (ending === 'fails') this.failures.set(member, this.failuresOf(member) + 1);
    return resultOf(call.ended, call.end(ending));
  }

  failuresOf(member: PoolMember): number {
    return this.failures.get(member) ?? 0;
  }

  /** A description of each member's current state. */
  get states(): string[] {
    const stateOf = ({ downUntilMs }: PoolMember): string => {
      if (downUntilMs === 0) return 'is healthy';
      return downUntilMs > this.nowMs ? `is in cooldown for ${downUntilMs - this.nowMs} ms` : 'is due for a probe';
    };
    return this.pool.all
      .map((member) => {
        const { id, address, payload } = member.instance;
        const details = `${address === id ? '' : `, address ${address}`}${payload ? `, payload ${payload}` : ''}`;
        return `${id} ${stateOf(member)}, ${member.underWay} in flight${details}`;
      })
      .sort();
  }

  get ids(): string[] {
    return this.pool.all.map(({ instance }) => instance.id).sort();
  }

  /**
   * Returns the member `id` if `next` may pick it, and otherwise another member. It does not call `next`, so that a bug
   * there is not attributed to `call`.
   */
  private pick(id: string): PoolMember | undefined {
    const all = sortedById(this.pool.all);
    const available = all.filter(({ downUntilMs }) => downUntilMs <= this.nowMs);
    const eligible = available.length > 0 ? available : all;
    return eligible.find(({ instance }) => instance.id === id) ?? eligible[0];
  }

  /** A strategy may keep state, as round robin does, so each pick must consult it exactly once. */
  private next(key?: string): PoolMember {
    this.chosen = [];
    const member = this.pool.next(key);
    this.attempt.equal(this.chosen.length, 1, 'the number of calls to choose');
    if (member !== this.chosen[0]) this.attempt.fail('the result of choose', 'another object', 'the result of next');
    return member;
  }
}

const errorOf = (ending: ErrorEnding, id: string): Error =>
  ending === 'fails' ? new Error(`${id} timed out`) : new CallerAbortError('the caller aborted');

/** @param outcome the reply or the error that `run` produced */
const resultOf = (ended: Promise<string>, outcome: unknown): Promise<string> =>
  ended.catch((error: Error) => {
    // Any other error comes from the learner's code.
    if (error !== outcome) throw error;
    return error.message;
  });

const sortedById = <T extends { readonly instance: ServiceInstance }>(members: readonly T[]): T[] =>
  [...members].sort((one, other) => (one.instance.id < other.instance.id ? -1 : 1));

async function flushMicrotasks(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await null;
}
