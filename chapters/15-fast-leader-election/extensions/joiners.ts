/**
 * Zoowalk only. A *joiner* is a voter only in the proposed configuration, and starts an election without a candidate.
 * If the leader fails during the reconfiguration, a joiner may have the most recent log. Its extra transactions may be
 * committed, in which case only a server that has them may lead, so it must be able to run for election. A
 * joiner or a voter that has missed the proposal learns it from the notifications of the other voters.
 */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import type { Candidate, ElectionRound } from '#15-fast-leader-election/election-round.js';
import { configVersionOf, type Notification } from '#15-fast-leader-election/notification.js';
import type { ElectingPeer } from '#15-fast-leader-election/peer/electing-peer.js';
import type { Electorate } from '#15-fast-leader-election/peer/electorate.js';
import { NO_CANDIDATE_ID } from '#15-fast-leader-election/reporting/vote-format.js';

/** The notification timeout at which a joining server withdraws its own candidacy. */
const JOINER_TIMEOUT_MS = 3000;

export class Joiners {
  private readonly self: Pick<ElectingPeer, 'id' | 'role'>;
  private readonly electorate: Electorate;
  private readonly withdrawalTimeoutMs: number;

  constructor(self: Pick<ElectingPeer, 'id' | 'role'>, electorate: Electorate, maxNotificationIntervalMs: number) {
    this.self = self;
    this.electorate = electorate;
    this.withdrawalTimeoutMs = Math.min(JOINER_TIMEOUT_MS, maxNotificationIntervalMs);
  }

  /** Whether the sender is a looking joiner that has not adopted a candidate yet. */
  needsCandidate(sender: ServerId, vote: Vote): boolean {
    return vote.state === 'looking' && vote.leader === NO_CANDIDATE_ID && this.electorate.isJoining(sender);
  }

  /**
   * Whether this server needs the proposal that a voter has sent: because it may be a joiner itself, or because the
   * voter's candidate is more up to date and has no vote as far as this server knows. A joiner's own word is not enough.
   * If no voter has the proposal, it was not committed. A candidate that only wins the tie counts once the election has
   * stalled, because the servers without the proposal might have been a quorum by themselves.
   */
  mustLearnOf(sender: ServerId, notification: Notification, candidacy: Candidate, timeoutMs: number): boolean {
    const { vote, config, proposedConfig = '' } = notification;
    const { verifiers } = this.electorate;
    const [committed] = verifiers;
    if (!committed.votingMembers.has(sender) || configVersionOf(config ?? '') !== committed.version) return false;
    // A later epoch has begun without the proposal, so it was discarded.
    if (candidacy.zxid >> 32n > configVersionOf(proposedConfig) >> 32n) return false;
    if (!this.electorate.isVoter(this.self.id)) return true;
    const lead = vote.peerEpoch - candidacy.peerEpoch || vote.zxid - candidacy.zxid;
    const isNeeded = lead > 0n || (lead === 0n && timeoutMs >= this.withdrawalTimeoutMs);
    return isNeeded && verifiers.every((verifier) => verifier.weightOf(vote.leader) === 0);
  }

  /**
   * Called on a notification timeout.
   * @param candidacy this server as a candidate
   * @returns the vote with which this server starts a new round, to run or to withdraw; null if the round continues
   */
  voteForNewRound(round: ElectionRound, timeoutMs: number, candidacy: Candidate): Candidate | null {
    if (this.shouldRun(round)) return candidacy;
    return this.shouldWithdraw(round, timeoutMs) ? this.electorate.initialVote(candidacy, this.self.role) : null;
  }

  /** Whether this server is a joiner that has received votes, but none for a candidate as up to date as itself. */
  private shouldRun({ proposal, votes }: ElectionRound): boolean {
    const { id } = this.self;
    const isJoiner = proposal.leader === NO_CANDIDATE_ID && this.electorate.isJoining(id);
    return isJoiner && [...votes.keys()].some((sender) => sender !== id);
  }

  /**
   * An Apache voter that has not seen the proposed configuration cannot vote for a joiner. After a while the joiner withdraws,
   * because an equally up-to-date voter may have appeared.
   */
  private shouldWithdraw({ proposal }: ElectionRound, timeoutMs: number): boolean {
    const { id } = this.self;
    return proposal.leader === id && this.electorate.isJoining(id) && timeoutMs >= this.withdrawalTimeoutMs;
  }
}
