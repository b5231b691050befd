/** The situations that the differential check of lab 14 counts, and the errors that a configuration has. */
import type { GroupConfig } from '#14-leader-election/quorums.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { reach } from '../runner/checks/situations.js';

export const SITUATIONS = {
  halfOfVoters: 'an even ensemble, with exactly half',
  nonVotersTip: 'non-voters that would complete a majority',
  weightedNonVoter: 'a non-voter with a configured weight',
  zeroWeight: 'a voter with weight 0',
  unknownMember: 'an unknown server in a group',
  twiceInOneGroup: 'a server twice in one group',
  inTwoGroups: 'a server in two groups',
  noGroup: 'a participant in no group',
  unknownWeight: 'a weight for an unknown server',
  negativeWeight: 'a negative weight',
  observerWeight: 'an observer with a nonzero weight',
  noWeight: 'no participant with a nonzero weight',
  severalErrors: 'several errors at once',
  halfOfWeight: "exactly half of a group's weight",
  weightlessGroup: 'a group with zero total weight',
  halfOfGroups: 'a quorum in exactly half of the groups',
  twoDigitWeights: 'weights of one and two digits in the same group',
} as const;

/** The keys of all errors in a configuration, any of which may be reported. */
export function offendingKeys({ roles, groups, weights }: GroupConfig): string[] {
  const keys = new Set<string>();
  const add = (key: string, situation: string): void => {
    keys.add(key);
    reach(situation);
  };
  const groupOf = new Map<ServerId, bigint>();
  for (const [group, members] of groups) {
    for (const id of members) {
      if (!roles.has(id)) add(`group.${group}`, SITUATIONS.unknownMember);
      if (groupOf.has(id))
        add(`group.${group}`, SITUATIONS[groupOf.get(id) === group ? 'twiceInOneGroup' : 'inTwoGroups']);
      groupOf.set(id, group);
    }
  }
  for (const [id, weight] of weights) {
    if (!roles.has(id)) add(`weight.${id}`, SITUATIONS.unknownWeight);
    else if (weight < 0) add(`weight.${id}`, SITUATIONS.negativeWeight);
    else if (weight > 0 && roles.get(id) === 'observer') add(`weight.${id}`, SITUATIONS.observerWeight);
  }
  const voters = [...roles.keys()].filter((id) => roles.get(id) === 'participant');
  for (const id of voters) if (!groupOf.has(id)) add(`server.${id}`, SITUATIONS.noGroup);
  if (keys.size > 1) reach(SITUATIONS.severalErrors);
  if (voters.every((id) => (weights.get(id) ?? 1) <= 0))
    for (const id of voters) add(`weight.${id}`, SITUATIONS.noWeight);
  return [...keys];
}
