/** The steps of the differential test that call `applyMembershipChange`. */
import type { QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { formatServers, server, sid } from './grade-configurations.js';
import { type MembershipModule, outcomeOf } from './grade-membership.js';

export const LIST_SITUATIONS = {
  unknownLeaves: 'an unknown server is removed',
  rejoins: 'a server is both leaving and joining',
  takeover: 'a joining server takes over an address that the change frees',
  joinersConflict: 'two joining servers share an address',
  oldConflict: 'two unchanged servers already share an address',
} as const;

/** Lines that share a quorum, election or client address with one another, or only a host, or a local address. */
const LINES = [
  'zoo1',
  'zoo2',
  'zoo3',
  'zoo7',
  'zoo1:2999',
  'zoo2:2999:3888',
  'zoo2:3888:3999',
  'zoo8|zoo3',
  'zoo5;zoo1:2181',
  'zoo6;zoo1:2181',
  'localhost',
  '0.0.0.0',
];

interface Entry {
  readonly id: number;
  readonly line: string;
  readonly role: QuorumServer['role'];
}

export interface ListChange {
  readonly before: readonly Entry[];
  readonly leaving: readonly number[];
  readonly joining: readonly Entry[];
}

export function randomListChange(random: SeededRandom): ListChange {
  const entry = (id: number, line: string): Entry => ({ id, line, role: oneOf(random, ['participant', 'observer']) });
  const someIds = (): number[] => [1, 2, 3, 4, 5].filter(() => random.integer(3) === 0);
  const joining = someIds().map((id) => entry(id, oneOf(random, LINES)));
  return {
    before: [1, 2, 3].map((id) => entry(id, random.integer(3) === 0 ? oneOf(random, LINES) : `zoo${id}`)),
    leaving: someIds(),
    joining: random.integer(2) === 0 ? joining : joining.reverse(),
  };
}

export function applyListChange(module: MembershipModule, attempt: Attempt, change: ListChange): string {
  const toServer = ({ id, line, role }: Entry): QuorumServer => server(id, line, role);
  const [before, joining] = [change.before.map(toServer), change.joining.map(toServer)];
  attempt.record(
    `applyMembershipChange([${formatServers(before)}], leaving [${change.leaving.join(', ')}], joining [${formatServers(joining)}])`,
  );
  // An iterator, which can be consumed only once.
  const outcome = outcomeOf(() =>
    formatServers(module.applyMembershipChange(before.values(), change.leaving.map(sid), joining)),
  );
  countSituations(change, outcome !== 'BadArguments');
  return outcome;
}

function countSituations({ before, leaving, joining }: ListChange, isAccepted: boolean): void {
  const conflicts = (some: readonly Entry[], others: readonly Entry[]): boolean =>
    some.some(
      ({ id, line }) => line.startsWith('zoo') && others.some((other) => other.id !== id && other.line === line),
    );
  if (conflicts(joining, joining)) reach(LIST_SITUATIONS.joinersConflict);
  if (!isAccepted) return;
  const unchanged = before.filter(({ id }) => !leaving.includes(id) && !joining.some((other) => other.id === id));
  if (leaving.some((id) => !before.some((other) => other.id === id))) reach(LIST_SITUATIONS.unknownLeaves);
  if (joining.some(({ id }) => leaving.includes(id))) reach(LIST_SITUATIONS.rejoins);
  if (conflicts(joining, before)) reach(LIST_SITUATIONS.takeover);
  if (conflicts(unchanged, unchanged)) reach(LIST_SITUATIONS.oldConflict);
}
