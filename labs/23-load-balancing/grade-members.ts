/** The learner's members, with calls that end when the check wants them to. */
import type { InstancePool, PoolMember } from '#23-load-balancing/instance-pool.js';
import type { ServiceInstance } from '#23-load-balancing/service-instance.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type MembersModule = typeof import('#23-load-balancing/instance-pool.js');

export const REST_MS = 1000;

/** What ends a call without an answer. */
export type Ending = 'answers' | 'fails' | 'is given up';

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
  /** Whom `choose` takes, if it has the choice. */
  private wanted = '';
  /** Among whom it had the choice last, and with which key. */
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
        if (!candidate) return attempt.fail('somebody to choose from', 'nobody', 'the candidates of choose');
        return candidate;
      },
    });
  }

  update(...instances: readonly ServiceInstance[]): void {
    const texts = instances.map(({ id, enabled, registeredMs, payload }) =>
      [
        id,
        enabled ? '' : ' (not enabled)',
        registeredMs === 1 ? '' : ' (started again)',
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

  /** @returns among whom `choose` had the choice, with their calls under way */
  candidates(key?: string): string {
    this.attempt.record(`next(${key === undefined ? '' : `'${key}'`})`);
    this.members.next(key);
    return this.offered.join(', ');
  }

  /** Asks one, if it may be asked, else the first of those that may. @returns who it is */
  async ask(id: string): Promise<string> {
    this.wanted = id;
    const member = this.members.next();
    const asked = member.instance.id;
    this.attempt.record(`ask(${asked}, …)`);
    let end = (_how: Ending): void => {};
    const answer = new Promise<string>((resolve, reject) => {
      end = (how) => {
        if (how === 'answers') resolve(`the answer of ${asked}`);
        else reject(how === 'fails' ? new Error(`${asked} does not answer`) : new GivenUp('the caller has no time'));
      };
    });
    const ended = this.members.call(member, (its) => {
      if (its !== member.instance) this.attempt.fail('the instance of the member', 'another one', 'what run is given');
      return answer;
    });
    this.calls.push({ id: asked, end: (how) => end(how), ended });
    // Nothing has ended yet: what goes wrong now is the learner's.
    await Promise.race([ended, aMomentLater()]);
    return asked;
  }

  /**
   * Ends a call that is under way.
   * @param which counted from the oldest
   * @returns what the caller is told; null when there is no such call
   */
  async end(how: Ending, which = 0): Promise<string | null> {
    const [call] = this.calls.splice(which, 1);
    if (!call) return null;
    this.attempt.record(`the call to ${call.id} ${how}`);
    call.end(how);
    return call.ended.catch((error: Error) => error.message);
  }

  /** All members, as they are now. */
  get states(): string[] {
    const stateOf = ({ downUntilMs }: PoolMember): string => {
      if (downUntilMs === 0) return 'is well';
      return downUntilMs > this.nowMs ? 'rests' : 'has rested';
    };
    return this.members.all
      .map((member) => {
        const { instance, underWay } = member;
        return `${instance.id} ${stateOf(member)}, ${underWay} under way${instance.payload ? ', new data' : ''}`;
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
