/** A test harness for the learner's `InstancePool`, with calls that end only when the check says so. */
import type { InstancePool, PoolMember } from '#23-load-balancing/instance-pool.js';
import type { ServiceInstance } from '#23-load-balancing/service-instance.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type PoolModule = typeof import('#23-load-balancing/instance-pool.js');

export const COOLDOWN_MS = 1000;

/** How a call ends. */
export type Ending = 'succeeds' | 'fails' | 'is aborted';

interface Call {
  readonly id: string;
  readonly end: (ending: Ending) => void;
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
  private readonly attempt: Attempt;
  private readonly calls: Call[] = [];
  private nowMs = 10_000;
  /** The member that `choose` picks if it is a candidate. */
  private preferredId = '';
  /** The candidates and the key most recently passed to `choose`. */
  private lastCandidates: string[] = [];

  constructor(attempt: Attempt, { InstancePool }: PoolModule) {
    this.attempt = attempt;
    this.pool = new InstancePool({
      clock: { monotonicMs: () => this.nowMs },
      restMs: COOLDOWN_MS,
      isFailure: (error) => !(error instanceof CallerAbortError),
      choose: (candidates, key) => {
        this.lastCandidates = candidates.map(({ instance: { id }, underWay }) => `${id} (${underWay})`).sort();
        if (key !== undefined) this.lastCandidates.push(`for ${key}`);
        const sorted = [...candidates].sort((one, other) => (one.instance.id < other.instance.id ? -1 : 1));
        const candidate = sorted.find(({ instance: { id } }) => id === this.preferredId) ?? sorted[0];
        if (!candidate) return attempt.fail('at least one candidate', 'none', 'the arguments of choose');
        return candidate;
      },
    });
  }

  update(...instances: readonly ServiceInstance[]): void {
    const texts = instances.map(({ id, enabled, registeredMs, payload }) =>
      [
        id,
        enabled ? '' : ' (not enabled)',
        registeredMs === 1 ? '' : ' (restarted)',
        payload ? ' (new data)' : '',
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
    this.pool.next(key);
    return this.lastCandidates.join(', ');
  }

  /**
   * Starts a call to `id` if it is a candidate, and otherwise to the first candidate. @returns the ID that was called
   */
  async startCall(id: string): Promise<string> {
    this.preferredId = id;
    const member = this.pool.next();
    const calledId = member.instance.id;
    this.attempt.record(`call(${calledId}, …)`);
    let end = (_ending: Ending): void => {};
    const reply = new Promise<string>((resolve, reject) => {
      end = (ending) => {
        if (ending === 'succeeds') resolve(`the reply from ${calledId}`);
        else
          reject(ending === 'fails' ? new Error(`${calledId} timed out`) : new CallerAbortError('the caller aborted'));
      };
    });
    const ended = this.pool.call(member, (target) => {
      if (target !== member.instance)
        this.attempt.fail('the instance of the member', 'a different instance', 'the argument of run');
      return reply;
    });
    this.calls.push({ id: calledId, end: (ending) => end(ending), ended });
    // The call has not ended yet, so any rejection at this point comes from the learner's code.
    await Promise.race([ended, flushMicrotasks()]);
    return calledId;
  }

  /**
   * Ends a call that is in flight.
   * @param callIndex the index of the call, oldest first
   * @returns the caller's result or error message, or null if there is no such call
   */
  async end(ending: Ending, callIndex = 0): Promise<string | null> {
    const [call] = this.calls.splice(callIndex, 1);
    if (!call) return null;
    this.attempt.record(`the call to ${call.id} ${ending}`);
    call.end(ending);
    return call.ended.catch((error: Error) => error.message);
  }

  /** A description of each member's current state. */
  get states(): string[] {
    const stateOf = ({ downUntilMs }: PoolMember): string => {
      if (downUntilMs === 0) return 'is healthy';
      return downUntilMs > this.nowMs ? 'is in cooldown' : 'is due for a probe';
    };
    return this.pool.all
      .map((member) => {
        const { instance, underWay } = member;
        return `${instance.id} ${stateOf(member)}, ${underWay} in flight${instance.payload ? ', new data' : ''}`;
      })
      .sort();
  }

  get ids(): string[] {
    return this.pool.all.map(({ instance }) => instance.id).sort();
  }
}

async function flushMicrotasks(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await null;
}
