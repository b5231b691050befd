/**
 * Which sets of servers may decide for all: the arithmetic behind every `QuorumVerifier`.
 *
 * There are two kinds. By **majority**, more than half of the servers that vote. By **groups**, as for servers in
 * several data centres: each server has a weight and is in one group; a group is won with more than half of its
 * weight, and the decision with more than half of the groups that weigh anything.
 *
 * Both keep the law of quorums: two of them always have a server in common, one that votes and, among groups, one whose
 * vote weighs something. "More than half" is what makes it so, once for majorities, twice for groups.
 */
import type { PeerRole } from '#14-leader-election/quorum-server.js';
import type { ServerId } from '#14-leader-election/server-id.js';

/** Groups as they are configured: `group.1=1:2:3`, `weight.3=0`. */
export interface GroupConfig {
  /** Every server of the ensemble; at least one participant. */
  readonly roles: ReadonlyMap<ServerId, PeerRole>;
  /** Servers by the number of their group; in the order of the configuration, where one may stand twice by mistake. */
  readonly groups: ReadonlyMap<bigint, readonly ServerId[]>;
  /** Whole numbers, for the servers that were given one. */
  readonly weights: ReadonlyMap<ServerId, number>;
}

/** A configuration that would break the law of quorums, or under which nothing could ever be decided. */
export interface GroupConfigError {
  /** The key that is wrong: `group.2`, `weight.3`, `server.5`; of several any. */
  readonly key: string;
  /** What about it: a clause that follows the key. */
  readonly problem: string;
}

/** The servers that vote: a set of their ids, or a map by them. */
export type Voters = Pick<ReadonlySet<ServerId>, 'has' | 'size'>;

/**
 * Whether more than half of the voters are in a set.
 * @param ids servers that have agreed to something; some of them may not be voters, and don't count
 * @param voters at least one
 * @lab 14.1
 */
export function hasMajority(ids: ReadonlySet<ServerId>, voters: Voters): boolean {
  let count = 0;
  for (const id of ids) if (voters.has(id)) count++;
  return 2 * count > voters.size;
}

/**
 * How much a server's vote counts: what was configured, or 1. The vote of a server that is no participant does not
 * count, which is 0.
 * @lab 14.2
 */
export function effectiveWeight(config: Pick<GroupConfig, 'roles' | 'weights'>, id: ServerId): number {
  return config.roles.get(id) === 'participant' ? (config.weights.get(id) ?? 1) : 0;
}

/**
 * What is wrong with groups and weights. Each participant has to be in a group, and no server may stand in them twice;
 * who is in a group or has a weight has to be a server; no weight is negative, and an observer's is 0 if it has one; of
 * all participants at least one has a vote that counts.
 * @returns the first mistake that is found; null when there is none
 * @lab 14.3
 */
export function findGroupConfigError(config: GroupConfig): GroupConfigError | null {
  const groupOf = new Map<ServerId, bigint>();
  for (const [group, ids] of config.groups) {
    for (const id of ids) {
      const key = `group.${group}`;
      if (!config.roles.has(id)) return { key, problem: `has the server ${id}, but there is no server.${id}` };
      const other = groupOf.get(id);
      if (other !== undefined) return { key, problem: `has the server ${id}, which is in group.${other} already` };
      groupOf.set(id, group);
    }
  }
  for (const [id, weight] of config.weights) {
    const key = `weight.${id}`;
    if (!config.roles.has(id)) return { key, problem: `is a weight for a server, but there is no server.${id}` };
    if (weight < 0) return { key, problem: `is ${weight}, but a weight must not be negative` };
    if (weight > 0 && config.roles.get(id) === 'observer')
      return { key, problem: `is ${weight}, but server.${id} is an observer, whose vote does not count` };
  }
  const voters = [...config.roles.keys()].filter((id) => config.roles.get(id) === 'participant');
  for (const id of voters) if (!groupOf.has(id)) return { key: `server.${id}`, problem: 'is in no group' };
  if (voters.some((id) => effectiveWeight(config, id) > 0)) return null;
  return { key: `weight.${voters[0]}`, problem: 'is 0, and so are all others, so that no vote counts' };
}

/**
 * Whether a group is won: more than half of its weight has agreed. A group without weight is never won.
 * @param ids servers that have agreed to something; some may be in other groups
 * @param group the servers of this one
 * @lab 14.4
 */
export function hasGroupQuorum(ids: ReadonlySet<ServerId>, group: readonly ServerId[], config: GroupConfig): boolean {
  let total = 0;
  let ackedWeight = 0;
  for (const id of group) {
    const weight = effectiveWeight(config, id);
    total += weight;
    if (ids.has(id)) ackedWeight += weight;
  }
  return 2 * ackedWeight > total;
}

/**
 * Whether more than half of the groups are won. Groups without weight are as if they were not there.
 * @param ids servers that have agreed to something
 * @param config without mistakes
 * @lab 14.5
 */
export function hasGroupMajority(ids: ReadonlySet<ServerId>, config: GroupConfig): boolean {
  const weightedGroups = [...config.groups.values()].filter((group) =>
    group.some((id) => effectiveWeight(config, id) > 0),
  );
  const groupsWithQuorum = weightedGroups.filter((group) => hasGroupQuorum(ids, group, config));
  return 2 * groupsWithQuorum.length > weightedGroups.length;
}

/**
 * How many servers may fail, whichever they are, so that those that are left can still decide. With a majority of n
 * servers it is the largest number below n / 2. Among groups it is what it takes to keep enough of them from being won,
 * if the failures hit where it hurts most, less one.
 * @param config without mistakes
 * @lab 14.6
 */
export function failuresTolerated(config: GroupConfig): number {
  const costs = [...config.groups.values()]
    .map((group) => failuresToBlockGroup(group, config))
    .filter((cost) => cost > 0);
  const needed = Math.ceil(costs.length / 2);
  const cheapest = costs.sort((a, b) => a - b).slice(0, needed);
  return cheapest.reduce((sum, cost) => sum + cost, 0) - 1;
}

/**
 * How many servers of a group have to fail, the heaviest first, until it can't be won. 0 for a group without weight.
 * @lab 14.6 helper
 */
function failuresToBlockGroup(group: readonly ServerId[], config: GroupConfig): number {
  const heaviestFirst = [...group].sort((a, b) => effectiveWeight(config, b) - effectiveWeight(config, a));
  let cost = 0;
  while (hasGroupQuorum(new Set(heaviestFirst.slice(cost)), group, config)) cost++;
  return cost;
}
