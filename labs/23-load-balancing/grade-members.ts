/** A test harness for the learner's `InstancePool`, with calls that end only when the check says so. */
import type { InstancePool, PoolMember } from '#23-load-balancing/instance-pool.js';
import type { ServiceInstance } from '#23-load-balancing/service-instance.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type MembersModule = typeof import('#23-load-balancing/instance-pool.js');

export const REST_MS = 1000;

/** How a call ends. */
export type Ending = 'succeeds' | 'fails' | 'is aborted';

interface Call {
  readonly id: string;
  readonly end: (how: Ending) => void;
  readonly ended: Promise<string>;
}

class GivenUp extends Error {}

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

export class MembersUnderTest {
  readonly members: InstancePool;
  private readonly attempt: Attempt;
  private readonly calls: Call[] = [];
  private nowMs = 10_000;
  /** The member that `choose` picks if it is a candidate. */
  private wanted = '';
  /** The candidates and the key most recently passed to `choose`. */
  private offered: string[] = [];

  constructor(attempt: Attempt, { InstancePool }: MembersModule) {
    this.attempt = attempt;
    this.members = new InstancePool({
      clock: { monotonicMs: () => this.nowMs },
      restMs: REST_MS,
      isFailure: (error) => !(error instanceof GivenUp),
      choose: (candidates, key) => {
        this.offered = candidates.map(({ instance: { id }, underWay }) => `${id} (${underWay})`).sort();
        if (key !== undefined) this.offered.push(`for ${key}`);
        const sorted = [...candidates].sort((one, other) => (one.instance.id < other.instance.id ? -1 : 1));
        const candidate = sorted.find(({ instance: { id } }) => id === this.wanted) ?? sorted[0];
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
    this.members.update(instances);
  }

  wait(ms: number): void {
    this.attempt.record(`${ms} ms pass`);
    this.nowMs += ms;
  }

  /** Calls `next`. @returns the candidates passed to `choose`, each with its number of calls in flight */
  candidates(key?: string): string {
    this.attempt.record(`next(${key === undefined ? '' : `'${key}'`})`);
    this.members.next(key);
    return this.offered.join(', ');
  }

  /**
   * Starts a call to `id` if it is a candidate, and otherwise to the first candidate. @returns the ID that was called
   */
  async ask(id: string): Promise<string> {
    this.wanted = id;
    const member = this.members.next();
    const asked = member.instance.id;
    this.attempt.record(`call(${asked}, …)`);
    let end = (_how: Ending): void => {};
    const answer = new Promise<string>((resolve, reject) => {
      end = (how) => {
        if (how === 'succeeds') resolve(`the reply from ${asked}`);
        else reject(how === 'fails' ? new Error(`${asked} timed out`) : new GivenUp('the caller aborted'));
      };
    });
    const ended = this.members.call(member, (its) => {
      if (its !== member.instance)
        this.attempt.fail('the instance of the member', 'a different instance', 'the argument of run');
      return answer;
    });
    this.calls.push({ id: asked, end: (how) => end(how), ended });
    // The call has not ended yet, so any rejection at this point comes from the learner's code.
    await Promise.race([ended, aMomentLater()]);
    return asked;
  }

  /**
   * Ends a call that is in flight.
   * @param which the index of the call, oldest first
   * @returns the caller's result or error message, or null if there is no such call
   */
  async end(how: Ending, which = 0): Promise<string | null> {
    const [call] = this.calls.splice(which, 1);
    if (!call) return null;
    this.attempt.record(`the call to ${call.id} ${how}`);
    call.end(how);
    return call.ended.catch((error: Error) => error.message);
  }

  /** A description of each member's current state. */
  get states(): string[] {
    const stateOf = ({ downUntilMs }: PoolMember): string => {
      if (downUntilMs === 0) return 'is healthy';
      return downUntilMs > this.nowMs ? 'is in cooldown' : 'is due for a probe';
    };
    return this.members.all
      .map((member) => {
        const { instance, underWay } = member;
        return `${instance.id} ${stateOf(member)}, ${underWay} in flight${instance.payload ? ', new data' : ''}`;
      })
      .sort();
  }

  get ids(): string[] {
    return this.members.all.map(({ instance }) => instance.id).sort();
  }
}

async function aMomentLater(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await null;
}
