/** The interface to an ensemble's configuration: its members, and which sets of them form a quorum. */
import type { QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';

/**
 * Every implementation must guarantee quorum intersection: **any two quorums share a server**. That server has seen the
 * first quorum's decision, so the second cannot unknowingly contradict it.
 *
 * @apache server.quorum.flexible.QuorumVerifier
 */
export interface QuorumVerifier {
  /** The zxid of the transaction that created this configuration; 0 for a static configuration file. */
  readonly version: bigint;
  /** All three maps are keyed by server ID. */
  readonly votingMembers: ReadonlyMap<ServerId, QuorumServer>;
  readonly observingMembers: ReadonlyMap<ServerId, QuorumServer>;
  readonly allMembers: ReadonlyMap<ServerId, QuorumServer>;

  /**
   * The weight of the server's vote. It is 0 for a non-voter, and a server with weight 0 must not become the leader.
   */
  weightOf(id: ServerId): number;

  /** Whether these servers form a quorum. Non-voters among them are ignored. */
  containsQuorum(ids: ReadonlySet<ServerId>): boolean;

  /** The largest number of failures that leaves a quorum, no matter which servers fail. */
  readonly failuresTolerated: number;

  /** The text form used in notifications, `/zookeeper/config` and the dynamic configuration file. */
  toText(): string;

  /** Whether both have the same version or, failing that, the same members. */
  equals(other: QuorumVerifier): boolean;
}
