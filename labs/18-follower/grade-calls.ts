/** Random sequences of client requests and leader packets on a follower. */
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { type ClientAction, type FollowerModule, FollowerUnderTest } from './grade-follower.js';

const GAPS = {
  asks: '18.1',
  answers: '18.2',
  othersWrite: '18.2',
  writesFromBefore: '18.2',
  expires: '18.2',
  comesBack: '18.3',
  revalidates: '18.3',
  revalidatesAnother: '18.3',
  touch: '18.4',
  drainTouchedSessions: '18.4',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];
/** Groups of calls that interact, and are therefore often drawn together. */
const REQUESTS = ['asks', 'asks', 'answers'] as const;
const SESSIONS = ['comesBack', 'revalidates', 'touch', 'drainTouchedSessions'] as const;
/** The last two have sessions from other servers. */
const NAMES = ['alice', 'bob', 'carol', 'dave'];
const ACTIONS: readonly ClientAction[] = ['reads', 'reads', 'writes', 'writes', 'syncs', 'leaves'];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly name: string;
  readonly action: ClientAction;
  readonly timeoutMs: number;
  readonly isOpen: boolean;
  readonly xid: number;
}

class Fixture {
  readonly follower: FollowerUnderTest;
  /** Clients that have closed their session. */
  private readonly left = new Set<string>();

  constructor(follower: FollowerUnderTest) {
    this.follower = follower;
    for (const name of ['alice', 'bob']) follower.openSession(name);
  }

  apply({ call, name, action, timeoutMs, isOpen, xid }: Step): unknown {
    const { follower, left } = this;
    const isHere = follower.isHere(name) && !left.has(name);
    switch (call) {
      case 'asks':
        if (!isHere) return undefined;
        if (action === 'leaves') left.add(name);
        return follower.submit(name, action);
      case 'answers':
        return follower.answerOldest();
      case 'othersWrite':
        return follower.commitRemoteWrite(xid);
      case 'expires':
        // Its in-flight requests would fail, which this lab does not cover.
        return isHere && !follower.isWaiting(name) ? follower.expire(name) : undefined;
      case 'writesFromBefore':
        return isHere ? follower.commitEarlierWrite(name) : undefined;
      case 'comesBack':
        return left.has(name) ? undefined : follower.resume(name, timeoutMs);
      case 'revalidates': {
        const next = follower.nextToRevalidate;
        return follower.revalidateOldest(isOpen || (next !== undefined && follower.isHere(next)));
      }
      case 'revalidatesAnother':
        return follower.revalidateUnknown();
      case 'touch':
        return follower.touch(name);
      case 'drainTouchedSessions':
        return follower.nextToRevalidate === undefined ? follower.drainTouchedSessions() : undefined;
    }
  }
}

export const FOLLOWER_COMPARISON: ComparisonSpec<FollowerModule, Fixture, Step> = {
  setup: (module, attempt) => new Fixture(new FollowerUnderTest(attempt, module)),
  generate: (random) => ({
    call: oneOf(random, oneOf(random, [CALLS, REQUESTS, SESSIONS])),
    name: oneOf(random, NAMES),
    action: oneOf(random, ACTIONS),
    timeoutMs: oneOf(random, [4000, 6000]),
    isOpen: random.integer(3) > 0,
    xid: 1 + random.integer(3),
  }),
  sequences: 2000,
  gapOf: ({ call }) => GAPS[call],
  apply: (table, step) => table.apply(step),
  observe: ({ follower }) => ({
    'the effects': follower.drainEffects(),
    'the sessions that this server knows, with their timeouts': follower.knownSessions(),
  }),
  simplify: (step) => [
    ...(step.name === 'alice' ? [] : [{ ...step, name: 'alice' }]),
    ...(step.action === 'reads' ? [] : [{ ...step, action: 'reads' as const }]),
  ],
};
