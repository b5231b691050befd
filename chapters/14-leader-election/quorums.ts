/**
 * The arithmetic behind every `QuorumVerifier`: which sets of servers form a quorum.
 *
 * There are two kinds. A **majority** quorum is more than half of the voters. A **hierarchical** quorum suits servers
 * in several data centers: each server has a weight and belongs to one group. A set of servers has a quorum in a group
 * if it holds more than half of the group's weight. It is a quorum of the ensemble if it has a quorum in more than half
 * of the groups with nonzero weight.
 *
 * Both kinds guarantee quorum intersection: any two quorums share a voter, and in the hierarchical case one with
 * nonzero weight. That follows from "more than half", applied once for majorities and twice for groups.
 */
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';

/** The configured groups and weights, such as `group.1=1:2:3` and `weight.3=0`. */
export interface GroupConfig {
  /** Every server of the ensemble, including at least one participant. */
  readonly roles: ReadonlyMap<ServerId, PeerRole>;
  /**
   * The members of each group by group ID, in configuration order. In an invalid configuration, a server may appear
   * twice.
   */
  readonly groups: ReadonlyMap<bigint, readonly ServerId[]>;
  /** Integer weights, only for the servers that have one configured. */
  readonly weights: ReadonlyMap<ServerId, number>;
}

/** Describes a configuration that would violate quorum intersection or in which no quorum is possible. */
export interface GroupConfigError {
  /** The offending key, such as `group.2`, `weight.3` or `server.5`. If there are several, any one of them. */
  readonly key: string;
  /** What is wrong, as a clause that follows the key in the error message. */
  readonly problem: string;
}

/** The voters, as a set of IDs or a map keyed by ID. */
export type Voters = Pick<ReadonlySet<ServerId>, 'has' | 'size'>;

/**
 * Whether `ids` contains more than half of the voters. Exactly half is not enough, because the two halves of a
 * partitioned ensemble could then each elect a leader.
 * @param ids the servers that have agreed; non-voters among them do not count
 * @lab 14.1
 */
export function hasMajority(ids: ReadonlySet<ServerId>, voters: Voters): boolean {
  let count = 0;
  for (const id of ids) if (voters.has(id)) count++;
  return 2 * count > voters.size;
}

/**
 * The weight of a server's vote: 1 unless another is configured, and 0 for a server that is not a participant.
 *
 * @lab 14.2
 */
export function effectiveWeight(config: Pick<GroupConfig, 'roles' | 'weights'>, id: ServerId): number {
  return config.roles.get(id) === 'participant' ? (config.weights.get(id) ?? 1) : 0;
}

/**
 * Checks what quorum intersection relies on: every participant is in exactly one group. Zoowalk only: also rejects
 * unknown servers, negative weights, an observer with a weight, and weights that allow no quorum.
 * @returns the first error, or null if the configuration is valid
 * @lab 14.3
 */
export function findGroupConfigError(config: GroupConfig): GroupConfigError | null {
  const groupOf = new Map<ServerId, bigint>();
  for (const [group, ids] of config.groups) {
    for (const id of ids) {
      const key = `group.${group}`;
      if (!config.roles.has(id)) return { key, problem: `contains server ${id}, but there is no server.${id}` };
      const other = groupOf.get(id);
      if (other !== undefined) return { key, problem: `contains server ${id}, which is already in group.${other}` };
      groupOf.set(id, group);
    }
  }
  for (const [id, weight] of config.weights) {
    const key = `weight.${id}`;
    if (!config.roles.has(id)) return { key, problem: `is set, but there is no server.${id}` };
    if (weight < 0) return { key, problem: `is ${weight}, but a weight must not be negative` };
    if (weight > 0 && config.roles.get(id) === 'observer')
      return { key, problem: `is ${weight}, but server.${id} is an observer, whose vote does not count` };
  }
  const voters = [...config.roles.keys()].filter((id) => config.roles.get(id) === 'participant');
  for (const id of voters) if (!groupOf.has(id)) return { key: `server.${id}`, problem: 'is in no group' };
  if (voters.some((id) => effectiveWeight(config, id) > 0)) return null;
  return { key: `weight.${voters[0]}`, problem: 'is 0, like all other weights, so no quorum is possible' };
}

/**
 * Whether the servers in `ids` hold more than half of a group's weight, which includes that of servers that are down.
 *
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
 * The hierarchical quorum rule: whether `ids` has a quorum in more than half of the groups. Groups with zero weight are
 * left out, because they can never be won and would only make a quorum harder to reach.
 *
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
 * Zoowalk only: the largest number of servers that can fail, no matter which, while the rest still form a quorum. That
 * is one less than the fewest failures that stop the ensemble, which hit the groups that are easiest to block.
 *
 * @lab 14.6
 */
export function failuresTolerated(config: GroupConfig): number {
  const costs = [...config.groups.values()]
    .map((group) => failuresToBlockGroup(group, config))
    .filter((cost) => cost > 0);
  // The ensemble stops once at least half of the groups with nonzero weight have lost their quorum.
  const needed = Math.ceil(costs.length / 2);
  const cheapest = costs.sort((a, b) => a - b).slice(0, needed);
  return cheapest.reduce((sum, cost) => sum + cost, 0) - 1;
}

/**
 * The number of a group's servers that must fail, heaviest first, for the group to lose its quorum. 0 for a group with
 * zero weight.
 *
 * @lab 14.6 helper
 */
function failuresToBlockGroup(group: readonly ServerId[], config: GroupConfig): number {
  const heaviestFirst = [...group].sort((a, b) => effectiveWeight(config, b) - effectiveWeight(config, a));
  let cost = 0;
  while (hasGroupQuorum(new Set(heaviestFirst.slice(cost)), group, config)) cost++;
  return cost;
}
