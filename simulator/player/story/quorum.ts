/** What every story about servers that elect a leader says about quorums. */

import { byCount, listNames } from '#simulator/player/captions/phrases.js';
import type { BaseFrame } from '#simulator/player/stepped-run.js';
import { isCut, linksAmong } from '#simulator/player/story/moment.js';
import type { Link } from '#simulator/player/story/story.js';
import type { FinalState } from '#simulator/player/story/tell-story.js';

export const SILENT_PARTITION = 'A partition is silent: only a timeout reveals it.';

export const NO_SERVER: FinalState = {
  what: 'No server is running.',
  why: 'Only what is on their disks is left.',
  isTrouble: true,
};

export const isMajority = (count: number, total: number): boolean => count > total / 2;

/** How to read the servers of one kind of run. */
export interface ServerTraits<Server> {
  nameOf(server: Server): string;
  isRunning(server: Server): boolean;
  /** Default: no server leads. */
  isLeading?(server: Server): boolean;
  /** The first servers vote, and the others observe. Default: all vote. */
  readonly voterCount?: number;
  /** Set if a commit needs more voters than a majority. */
  readonly quorumSize?: number | undefined;
}

/** The servers at one frame: which of them lead, which can reach each other, and whether those are a quorum. */
export class ClusterView<Server> {
  readonly voters: readonly Server[];
  private readonly frame: BaseFrame;
  private readonly servers: readonly Server[];
  private readonly traits: ServerTraits<Server>;

  constructor(frame: BaseFrame, servers: readonly Server[], traits: ServerTraits<Server>) {
    this.voters = servers.slice(0, traits.voterCount);
    this.frame = frame;
    this.servers = servers;
    this.traits = traits;
  }

  /** The servers that act as leaders. There are two until a deposed one notices. */
  get leaders(): Server[] {
    return this.servers.filter((server) => this.traits.isLeading?.(server));
  }

  /** A server that acts as the leader, but cannot reach a quorum. */
  get strandedLeader(): Server | undefined {
    return this.leaders.find((leader) => !this.isQuorum(this.reachOf(leader)));
  }

  /** The most voters that any one of them can reach. */
  get largestGroup(): Server[] {
    return this.voters
      .map((voter) => this.reachOf(voter))
      .reduce((largest, group) => (group.length > largest.length ? group : largest));
  }

  get links(): Link[] {
    const { nameOf, isRunning } = this.traits;
    const servers = this.servers.map((each) => ({ name: nameOf(each), state: isRunning(each) ? 'up' : 'down' }));
    return linksAmong(this.frame, servers);
  }

  /** The running voters that this server can reach, including itself. */
  reachOf(server: Server | undefined): Server[] {
    const { nameOf, isRunning } = this.traits;
    if (server === undefined || !isRunning(server)) return [];
    return this.voters.filter((other) => isRunning(other) && !isCut(this.frame, nameOf(server), nameOf(other)));
  }

  isQuorum({ length }: readonly Server[]): boolean {
    return length >= (this.traits.quorumSize ?? 0) && isMajority(length, this.voters.length);
  }

  /** `2 of 3 servers are a quorum`, `1 of 3 servers is not a quorum` */
  describeQuorum(group: readonly Server[]): string {
    if (this.traits.quorumSize !== undefined) return this.describe(group, this.isQuorum(group), 'enough');
    const sentence = this.describeMajority(group);
    return this.voters.length < this.servers.length ? sentence.replace('servers', 'voters') : sentence;
  }

  explainStepDown(leader: Server, wasEstablished: boolean): string {
    const reach = this.reachOf(leader);
    const rule = wasEstablished
      ? 'A leader gives up when it no longer hears from a quorum'
      : 'An elected server gives up unless a quorum synchronizes with it in time';
    return isMajority(reach.length, this.voters.length) ? `${rule}.` : `${rule}, and ${this.describeMajority(reach)}.`;
  }

  /** @param leaders the servers that act as leaders without a quorum */
  describeStranded(leaders: readonly Server[]): string {
    const names = listNames(leaders.map(this.traits.nameOf));
    return `${names} still ${byCount(leaders, 'acts', 'act')} as the leader, but cannot commit.`;
  }

  /** The ending of a run in which no leader has a quorum. */
  withoutLeader(): FinalState {
    const { largestGroup: group, leaders } = this;
    const hasMajority = isMajority(group.length, this.voters.length);
    const [what, rest] = hasMajority
      ? ['The run ends without a leader.', ', but they have not agreed on a leader.']
      : ['No quorum, so no leader.', '. ZooKeeper stops rather than risk two different histories.'];
    const needsMore = hasMajority && !this.isQuorum(group);
    const why = needsMore ? `${this.describeQuorum(group)}.` : `${this.describeMajority(group)}${rest}`;
    return { what: leaders.length > 0 ? this.describeStranded(leaders) : what, why, isTrouble: true };
  }

  private describeMajority(group: readonly Server[]): string {
    return this.describe(group, isMajority(group.length, this.voters.length), 'a quorum');
  }

  private describe(group: readonly Server[], holds: boolean, predicate: string): string {
    return `${group.length} of ${this.voters.length} servers ${byCount(group, 'is', 'are')}${holds ? '' : ' not'} ${predicate}`;
  }
}
