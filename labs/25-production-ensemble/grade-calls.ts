/** The differential check of lab 25: random sequences of calls on a `Membership`. */
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import {
  configuration,
  formatServers,
  lastWithoutWeight,
  type MembershipModule,
  MembershipUnderTest,
  outcomeOf,
  server,
  sid,
} from './grade-membership.js';

const GAPS = {
  containsQuorum: '25.1',
  propose: '25.2',
  activate: '25.3',
  decide: '25.4',
  designatedLeader: '25.5',
  applyMembershipChange: '25.6',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];
const LAST_SERVER = 6;
const LAST_VERSION = 9;
/** Includes a duplicate host, and two hosts that mean something different on each machine. */
const HOSTS = ['zoo1', 'zoo2', 'zoo7', 'zoo7', 'localhost', '0.0.0.0'];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly version: number;
  /** The servers in the configuration. */
  readonly members: readonly number[];
  readonly moved: readonly number[];
  /** The servers passed to the call. */
  readonly others: readonly number[];
  readonly isDiskFull: boolean;
  readonly isOdd: boolean;
  readonly hosts: readonly string[];
}

interface Fixture {
  readonly module: MembershipModule;
  readonly attempt: Attempt;
  readonly server: MembershipUnderTest;
}

const randomIds = (random: SeededRandom): number[] =>
  Array.from({ length: LAST_SERVER }, (_, index) => index + 1).filter(() => random.integer(2) === 0);

function apply({ module, attempt, server: harness }: Fixture, step: Step): unknown {
  const { call, version, others, moved, isDiskFull, isOdd, hosts } = step;
  const members = step.members.length > 0 ? step.members : [1];
  const next =
    isOdd && members.length > 1 ? lastWithoutWeight(version, members) : configuration(version, members, moved);
  harness.isDiskFull = isDiskFull;
  switch (call) {
    case 'containsQuorum':
      return harness.containsQuorum(...others);
    case 'propose':
      return harness.propose(next);
    case 'activate':
      return harness.activate(next);
    case 'decide':
      return harness.validateReconfig(
        isOdd ? version : Number(harness.membership.version),
        others,
        moved.length === 5 ? null : next,
      );
    case 'designatedLeader': {
      const acknowledged = others.map((id, index): [number, number] => [id, (id * version + index) % 4]);
      return harness.designatedLeader(members[0] ?? 1, isOdd ? acknowledged.reverse() : acknowledged);
    }
    case 'applyMembershipChange': {
      const before = members.map((id) => server(id));
      const joining = others
        .slice(0, 2)
        .map((id, index) => server(id, hosts[index], isOdd ? 'observer' : 'participant'));
      attempt.record(
        `applyMembershipChange(${formatServers(before)}; ${moved.join(', ')} leave; ${formatServers(joining)} join)`,
      );
      return outcomeOf(() => formatServers(module.applyMembershipChange(before, moved.map(sid), joining)));
    }
  }
}

export const MEMBERSHIP_COMPARISON: ComparisonSpec<MembershipModule, Fixture, Step> = {
  setup: (module, attempt) => ({
    module,
    attempt,
    server: new MembershipUnderTest(attempt, module, configuration(1, [1, 2, 3]), null),
  }),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    version: 1 + random.integer(LAST_VERSION),
    members: randomIds(random),
    moved: randomIds(random),
    others: randomIds(random),
    isDiskFull: random.integer(12) === 0,
    isOdd: random.integer(4) === 0,
    hosts: [oneOf(random, HOSTS), oneOf(random, HOSTS)],
  }),
  sequences: 1000,
  gapOf: ({ call }) => GAPS[call],
  apply,
  observe: ({ server: harness }) => ({
    'the configurations': harness.state,
    'the side effects': harness.takeEffects(),
  }),
  simplify: (step) => [
    ...(step.moved.length > 0 ? [{ ...step, moved: [] }] : []),
    ...(step.isOdd ? [{ ...step, isOdd: false }] : []),
    ...(step.isDiskFull ? [{ ...step, isDiskFull: false }] : []),
  ],
};
