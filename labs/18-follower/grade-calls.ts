/** Random sequences of client requests and leader packets on a follower. */
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { type FollowerModule, FollowerUnderTest, type Wish } from './grade-follower.js';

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
const WISHES: readonly Wish[] = ['reads', 'reads', 'writes', 'writes', 'syncs', 'leaves'];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly name: string;
  readonly wish: Wish;
  readonly timeoutMs: number;
  readonly isOpen: boolean;
  readonly xid: number;
}

class Table {
  readonly follower: FollowerUnderTest;
  /** Clients that have closed their session. */
  private readonly left = new Set<string>();

  constructor(follower: FollowerUnderTest) {
    this.follower = follower;
    for (const name of ['alice', 'bob']) follower.begins(name);
  }

  play({ call, name, wish, timeoutMs, isOpen, xid }: Step): unknown {
    const { follower, left } = this;
    const isHere = follower.isHere(name) && !left.has(name);
    switch (call) {
      case 'asks':
        if (!isHere) return undefined;
        if (wish === 'leaves') left.add(name);
        return follower.asks(name, wish);
      case 'answers':
        return follower.answers();
      case 'othersWrite':
        return follower.othersWrite(xid);
      case 'expires':
        // Its in-flight requests would fail, which this lab does not cover.
        return isHere && !follower.isWaiting(name) ? follower.expires(name) : undefined;
      case 'writesFromBefore':
        return isHere ? follower.writesFromBefore(name) : undefined;
      case 'comesBack':
        return left.has(name) ? undefined : follower.comesBack(name, timeoutMs);
      case 'revalidates': {
        const next = follower.nextToRevalidate;
        return follower.revalidates(isOpen || (next !== undefined && follower.isHere(next)));
      }
      case 'revalidatesAnother':
        return follower.revalidatesAnother();
      case 'touch':
        return follower.touch(name);
      case 'drainTouchedSessions':
        return follower.nextToRevalidate === undefined ? follower.takeTouched() : undefined;
    }
  }
}

export const FOLLOWER_GAME: ComparisonSpec<FollowerModule, Table, Step> = {
  setup: (module, attempt) => new Table(new FollowerUnderTest(attempt, module)),
  generate: (random) => ({
    call: oneOf(random, oneOf(random, [CALLS, REQUESTS, SESSIONS])),
    name: oneOf(random, NAMES),
    wish: oneOf(random, WISHES),
    timeoutMs: oneOf(random, [4000, 6000]),
    isOpen: random.integer(3) > 0,
    xid: 1 + random.integer(3),
  }),
  sequences: 2000,
  gapOf: ({ call }) => GAPS[call],
  apply: (table, step) => table.play(step),
  observe: ({ follower }) => ({
    'the effects': follower.take(),
    'the sessions that this server knows, with their timeouts': follower.known(),
  }),
  simplify: (step) => [
    ...(step.name === 'alice' ? [] : [{ ...step, name: 'alice' }]),
    ...(step.wish === 'reads' ? [] : [{ ...step, wish: 'reads' as const }]),
  ],
};
