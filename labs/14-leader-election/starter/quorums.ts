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
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
 * Whether `ids` contains more than half of the voters.
 * @param ids the servers that have agreed; it may include non-voters, which do not count
 * @param voters at least one
 * @lab 14.1
 */
export function hasMajority(ids: ReadonlySet<ServerId>, voters: Voters): boolean {
  throw new Error('lab 14.1 is not written yet: hasMajority');
}

/**
 * The weight of a server's vote: the configured weight, or 1 if none is configured. Any server that is not a
 * participant has weight 0.
 *
 * @lab 14.2
 */
export function effectiveWeight(config: Pick<GroupConfig, 'roles' | 'weights'>, id: ServerId): number {
  throw new Error('lab 14.2 is not written yet: effectiveWeight');
}

/**
 * Validates groups and weights. The rules are:
 * - Every participant is in a group, and no server appears in the groups more than once.
 * - Every ID that is in a group or has a weight is a configured server.
 * - No weight is negative, and an observer's weight, if configured, is 0.
 * - At least one participant has a nonzero weight.
 * @returns any one of the errors, or null if the configuration is valid
 * @lab 14.3
 */
export function findGroupConfigError(config: GroupConfig): GroupConfigError | null {
  throw new Error('lab 14.3 is not written yet: findGroupConfigError');
}

/**
 * Whether the servers in `ids` hold more than half of a group's weight. A group with zero total weight never has a
 * quorum.
 * @param ids the servers that have agreed; it may include members of other groups
 * @param group the members of this group
 * @lab 14.4
 */
export function hasGroupQuorum(ids: ReadonlySet<ServerId>, group: readonly ServerId[], config: GroupConfig): boolean {
  throw new Error('lab 14.4 is not written yet: hasGroupQuorum');
}

/**
 * Whether `ids` has a quorum in more than half of the groups. Groups with zero total weight are ignored entirely.
 * @param ids the servers that have agreed
 * @param config a valid configuration
 * @lab 14.5
 */
export function hasGroupMajority(ids: ReadonlySet<ServerId>, config: GroupConfig): boolean {
  throw new Error('lab 14.5 is not written yet: hasGroupMajority');
}

/**
 * The largest number of servers that can fail, no matter which ones, while the rest still form a quorum
 * (`hasGroupMajority`). For one group of n servers with equal weights, it is the largest integer below n / 2. An
 * ensemble can have dozens of servers, which is too many to try every subset.
 * @param config a valid configuration
 * @lab 14.6
 */
export function failuresTolerated(config: GroupConfig): number {
  throw new Error('lab 14.6 is not written yet: failuresTolerated');
}
