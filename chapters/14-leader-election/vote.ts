/** A vote: the proposed leader, with the zxid and epoch that rank it. */
import type { Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';

/**
 * What a server is doing at the moment. It is looking while it has no leader.
 *
 * @apache server.quorum.QuorumPeer.ServerState
 */
export type PeerState = 'looking' | 'following' | 'leading' | 'observing';

/** @apache server.quorum.Vote */
export interface Vote {
  /** The proposed leader. */
  readonly leader: ServerId;
  /** The proposed leader's last logged zxid. */
  readonly zxid: Zxid;
  /** The proposed leader's current epoch. A later epoch ranks above a higher zxid. */
  readonly peerEpoch: bigint;
  /** The election round in which the vote was cast. */
  readonly electionEpoch: bigint;
  /** The sender's state. */
  readonly state: PeerState;
  /** The version of the notification that carried the vote; 0 for releases before 3.4.6, whose `peerEpoch` may differ. */
  readonly version: number;
}

/**
 * Whether two votes count toward the same quorum. If either sender is looking, the leader, zxid, round and epoch must
 * all match. An established leader may have been elected in a round that other servers never saw, so then only the
 * leader and its epoch are compared. Between an old and a new release, only the leader is.
 */
export function sameVote(one: Vote, other: Vote): boolean {
  if (one.leader !== other.leader) return false;
  if (one.state === 'looking' || other.state === 'looking') {
    return one.zxid === other.zxid && one.electionEpoch === other.electionEpoch && one.peerEpoch === other.peerEpoch;
  }
  const isOnlyOneOld = one.version > 0 !== other.version > 0;
  return isOnlyOneOld || one.peerEpoch === other.peerEpoch;
}
