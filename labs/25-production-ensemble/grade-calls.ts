/** The differential check of lab 25: random sequences of calls on a `Membership`. */
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import {
  configuration,
  lastWithoutWeight,
  type MembershipModule,
  MembershipUnderTest,
  outcomeOf,
  placesOf,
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
const PLACES = ['zoo1', 'zoo2', 'zoo7', 'zoo7', 'localhost', '0.0.0.0'];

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
  readonly places: readonly string[];
}

interface Table {
  readonly module: MembershipModule;
  readonly attempt: Attempt;
  readonly server: MembershipUnderTest;
}

const some = (random: SeededRandom): number[] =>
  Array.from({ length: LAST_SERVER }, (_, index) => index + 1).filter(() => random.integer(2) === 0);

function apply({ module, attempt, server: known }: Table, step: Step): unknown {
  const { call, version, others, moved, isDiskFull, isOdd, places } = step;
  const members = step.members.length > 0 ? step.members : [1];
  const next =
    isOdd && members.length > 1 ? lastWithoutWeight(version, members) : configuration(version, members, moved);
  known.isDiskFull = isDiskFull;
  switch (call) {
    case 'containsQuorum':
      return known.containsQuorum(...others);
    case 'propose':
      return known.propose(next);
    case 'activate':
      return known.activate(next);
    case 'decide':
      return known.decide(isOdd ? version : Number(known.membership.version), others, moved.length === 5 ? null : next);
    case 'designatedLeader': {
      const said = others.map((id, index): [number, number] => [id, (id * version + index) % 4]);
      return known.nextLeader(members[0] ?? 1, isOdd ? said.reverse() : said);
    }
    case 'applyMembershipChange': {
      const before = members.map((id) => server(id));
      const joining = others
        .slice(0, 2)
        .map((id, index) => server(id, places[index], isOdd ? 'observer' : 'participant'));
      attempt.record(
        `applyMembershipChange(${placesOf(before)}; ${moved.join(', ')} leave; ${placesOf(joining)} join)`,
      );
      return outcomeOf(() => placesOf(module.applyMembershipChange(before, moved.map(sid), joining)));
    }
  }
}

export const MEMBERSHIP_GAME: ComparisonSpec<MembershipModule, Table, Step> = {
  setup: (module, attempt) => ({
    module,
    attempt,
    server: new MembershipUnderTest(attempt, module, configuration(1, [1, 2, 3]), null),
  }),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    version: 1 + random.integer(LAST_VERSION),
    members: some(random),
    moved: some(random),
    others: some(random),
    isDiskFull: random.integer(12) === 0,
    isOdd: random.integer(4) === 0,
    places: [oneOf(random, PLACES), oneOf(random, PLACES)],
  }),
  sequences: 1000,
  gapOf: ({ call }) => GAPS[call],
  apply,
  observe: ({ server: known }) => ({ 'the configurations': known.known, 'the side effects': known.take() }),
  simplify: (step) => [
    ...(step.moved.length > 0 ? [{ ...step, moved: [] }] : []),
    ...(step.isOdd ? [{ ...step, isOdd: false }] : []),
    ...(step.isDiskFull ? [{ ...step, isDiskFull: false }] : []),
  ],
};
