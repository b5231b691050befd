/** The quorum verifier for groups and weights: a quorum needs a weighted majority in a majority of the groups. */

import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { effectiveWeight, failuresTolerated, type GroupConfig, hasGroupMajority } from '#14-leader-election/quorums.js';
import {
  formatServerLines,
  inJavaHashMapOrder,
  membersOf,
  rolesOf,
  sameMembers,
} from '#14-leader-election/servers/quorum-members.js';
import type { QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';

/** @apache server.quorum.flexible.QuorumHierarchical */
export class QuorumHierarchical implements QuorumVerifier {
  readonly version: bigint;
  readonly allMembers: ReadonlyMap<ServerId, QuorumServer>;
  readonly votingMembers: ReadonlyMap<ServerId, QuorumServer>;
  readonly observingMembers: ReadonlyMap<ServerId, QuorumServer>;
  private readonly config: GroupConfig;

  /** The groups and weights must be valid; see `findGroupConfigError`. */
  constructor(
    servers: Iterable<QuorumServer>,
    { groups, weights }: Pick<GroupConfig, 'groups' | 'weights'>,
    version = 0n,
  ) {
    const members = membersOf(servers);
    this.version = version;
    this.allMembers = members.all;
    this.votingMembers = members.voting;
    this.observingMembers = members.observing;
    this.config = { roles: rolesOf(members.all), groups, weights };
  }

  weightOf(id: ServerId): number {
    return effectiveWeight(this.config, id);
  }

  containsQuorum(ids: ReadonlySet<ServerId>): boolean {
    return hasGroupMajority(ids, this.config);
  }

  get failuresTolerated(): number {
    return failuresTolerated(this.config);
  }

  toText(): string {
    return [...formatServerLines(this), ...this.groupLines(), `version=${this.version.toString(16)}`].join('\n');
  }

  equals(other: QuorumVerifier): boolean {
    if (!(other instanceof QuorumHierarchical)) return false;
    if (this.version === other.version) return true;
    return sameMembers(this, other) && this.groupLines().join('\n') === other.groupLines().join('\n');
  }

  private groupLines(): string[] {
    const { groups, weights } = this.config;
    const groupOf = new Map([...groups].flatMap(([group, ids]) => ids.map((id) => [id, group] as const)));
    const idsOf = new Map([...groups.keys()].map((group) => [group, [] as ServerId[]]));
    for (const [id, group] of inJavaHashMapOrder(groupOf)) idsOf.get(group)?.push(id);
    const weightedIds = inJavaHashMapOrder(
      new Map([...weights.keys(), ...this.votingMembers.keys()].map((id) => [id, id])),
    );
    return [
      ...[...inJavaHashMapOrder(idsOf)].map(([group, ids]) => `group.${group}=${ids.join(':')}`),
      ...[...weightedIds.keys()].map((id) => `weight.${id}=${this.weightOf(id)}`),
    ];
  }
}
