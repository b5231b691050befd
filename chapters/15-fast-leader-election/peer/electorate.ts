/**
 * Which servers vote in an election. During a reconfiguration, the voters of both the committed and the proposed
 * configuration do.
 *
 * @apache server.quorum.QuorumPeer#getCurrentAndNextConfigVoters
 */
import type { Address } from '#00-introduction/world.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { PeerState } from '#14-leader-election/vote.js';
import type { Candidate } from '#15-fast-leader-election/election-round.js';
import { configVersionOf } from '#15-fast-leader-election/notification.js';
import type { ElectingPeer } from '#15-fast-leader-election/peer/electing-peer.js';
import { NO_CANDIDATE_ID } from '#15-fast-leader-election/reporting/vote-format.js';

/** The placeholder vote of a non-voter, which loses to every candidate. */
const NO_CANDIDATE: Candidate = {
  leader: serverId(NO_CANDIDATE_ID),
  zxid: zxid(-(2n ** 63n)),
  peerEpoch: -(2n ** 63n),
};

export class Electorate {
  readonly id: ServerId;
  private readonly membership: ElectingPeer['membership'];

  constructor(id: ServerId, membership: ElectingPeer['membership']) {
    this.id = id;
    this.membership = membership;
  }

  /** The committed configuration, followed by a newer proposed one if there is any. */
  get verifiers(): readonly [QuorumVerifier, ...QuorumVerifier[]] {
    const { committed, proposed } = this.membership;
    return proposed !== null && proposed.version > committed.version ? [committed, proposed] : [committed];
  }

  get otherVoters(): ReadonlySet<ServerId> {
    const voters = new Set(this.verifiers.flatMap((verifier) => [...verifier.votingMembers.keys()]));
    voters.delete(this.id);
    return voters;
  }

  isVoter(id: ServerId): boolean {
    return this.verifiers.some((verifier) => verifier.votingMembers.has(id));
  }

  /** Whether a server is a voter only in the proposed configuration. */
  isJoining(id: ServerId): boolean {
    return this.isVoter(id) && !this.membership.committed.votingMembers.has(id);
  }

  electionAddressesOf(id: ServerId): readonly Address[] {
    const servers = this.verifiers.map((verifier) => verifier.allMembers.get(id));
    return servers.flatMap((server) => server?.addresses.map(({ election }) => election) ?? []);
  }

  /** This server's first vote in a round: `self` if it may lead, and otherwise a placeholder. */
  initialVote(self: Candidate, role: ElectingPeer['role']): Candidate {
    const leader = this.membership.committed.votingMembers.has(this.id) ? this.id : NO_CANDIDATE.leader;
    return { ...(role === 'observer' && !this.isJoining(this.id) ? NO_CANDIDATE : self), leader };
  }

  /** Whether the configuration in a notification shows that this server has missed a reconfiguration. */
  isNewerConfig(config: string): boolean {
    return configVersionOf(config) > this.membership.committed.version;
  }

  /**
   * A non-voter's vote never counts, so it normally does not reply. The exception is when it has a leader and the
   * sender has an older configuration, because all the voters that the sender knows may have become non-voters.
   */
  mayReply(ownState: PeerState, senderConfig: string | null): boolean {
    if (this.isVoter(this.id)) return true;
    if (ownState === 'looking' || senderConfig === null) return false;
    return configVersionOf(senderConfig) < this.membership.committed.version;
  }
}
