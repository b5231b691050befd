/** The interface between an election and the server that runs it. */
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import type { Notification } from '#15-fast-leader-election/notification.js';

/** The zxid of a server whose data is missing. Its vote does not count. */
export const UNKNOWN_ZXID = zxid(-1n);

/** Both methods get the last notification of each voter that has responded in this election. */
export interface ElectionDiagnosis {
  /** Called every few seconds during an election. */
  onStalled(heard: ReadonlyMap<ServerId, Notification>): void;
  onElected(winner: Vote, heard: ReadonlyMap<ServerId, Notification>): void;
}

/** @apache quorum.QuorumPeer */
export interface ElectingPeer {
  readonly id: ServerId;
  readonly role: PeerRole;
  /** The committed configuration and the last proposed one, if any. The object is updated in place. */
  readonly membership: { readonly committed: QuorumVerifier; readonly proposed: QuorumVerifier | null };
  /**
   * The vote for this server's leader, with this server's state and, once it has synchronized, the leader's new epoch.
   * Replies to looking servers are built from it. Null while this server is looking.
   */
  readonly currentVote: Vote | null;

  initialVoteZxid(): Zxid;
  /** The last epoch in which this server synchronized with a leader, or was the leader. */
  currentEpoch(): bigint;

  /** Called when an election ends. The peer must synchronously enter the vote's state and make it the `currentVote`. */
  elected(vote: Vote): void;
  /** Called on the leader when a server that voted for it is looking again. */
  onVoterLooking?(id: ServerId): void;
  /**
   * Called during an election when another server has a newer configuration. If the peer adopts it and it differs from
   * the current one, the peer must shut down this election and create a new one.
   * @param config the configuration text
   */
  processNewerConfig?(config: string): void;
  /** Like `processNewerConfig`, for a proposed configuration that makes this server or another candidate a voter. */
  processProposedConfig?(config: string): void;
  /** The election records here the epoch in the vote of each looking voter that it replies to. */
  readonly lastVotedEpochs?: Map<ServerId, bigint>;
  readonly diagnosis?: ElectionDiagnosis;
  /** The vote is `restricted` while the server may have lost its disk. */
  readonly missingData?: { readonly vote: 'full' | 'restricted' | 'none' };
  /** True if the server stepped down voluntarily and must be reelected, so every voter has to receive its vote. */
  readonly seeksReelection?: boolean;
  /** Whether the server stepped down because it did not hear from a quorum, so it may be unable to receive. */
  readonly stepDown?: { readonly hasLostQuorum: boolean };
}
