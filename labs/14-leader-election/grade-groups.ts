/** Builds the group configurations for the checks of lab 14. */
import type { GroupConfig } from '#14-leader-election/quorums.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { withDisplayName } from '../runner/report/format-value.js';

export interface GroupSpec {
  readonly voters: readonly number[];
  readonly observers?: readonly number[];
  readonly groups?: readonly (readonly number[])[];
  readonly weights?: Readonly<Record<number, number>>;
}

export const ids = (...numbers: number[]): Set<ServerId> => new Set(numbers.map(sid));

export const sid = (id: number): ServerId => serverId(BigInt(id));

/** Reports display the result in zoo.cfg syntax: `voters 1, 2, 3; group.1=1:2:3; weight.3=2`. */
export function configOf({ voters, observers = [], groups = [], weights = {} }: GroupSpec): GroupConfig {
  const config = {
    roles: new Map([
      ...voters.map((id) => [sid(id), 'participant'] as const),
      ...observers.map((id) => [sid(id), 'observer'] as const),
    ]),
    groups: new Map(groups.map((group, index) => [BigInt(index + 1), group.map(sid)])),
    weights: new Map(Object.entries(weights).map(([id, weight]) => [sid(Number(id)), weight])),
  };
  const parts = [
    `voters ${voters.join(', ')}`,
    ...(observers.length > 0 ? [`observers ${observers.join(', ')}`] : []),
    ...linesOf({ voters, groups, weights }),
  ];
  return withDisplayName(config, `<${parts.join('; ')}>`);
}

/** Far more than any polynomial algorithm needs for a few dozen servers. */
const MAX_LOOKUPS = 5_000_000;

/** Fails an answer that tries subsets of the servers, long before it would be stopped as hanging. */
export function withLookupLimit(attempt: Attempt, config: GroupConfig): GroupConfig {
  const roleOf = config.roles.get.bind(config.roles);
  let lookups = 0;
  config.roles.get = (id) => {
    if (++lookups > MAX_LOOKUPS) attempt.fail('it does not try every subset', `over ${MAX_LOOKUPS} lookups of a role`);
    return roleOf(id);
  };
  return config;
}

/** The group and weight lines for zoo.cfg. */
const linesOf = ({ groups = [], weights = {} }: GroupSpec): string[] => [
  ...groups.map((group, index) => `group.${index + 1}=${group.join(':')}`),
  ...Object.entries(weights).map(([id, weight]) => `weight.${id}=${weight}`),
];
