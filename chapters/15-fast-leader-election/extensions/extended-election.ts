/**
 * The election that a server runs: `FastLeaderElection` with the special cases in this folder. None of them relaxes Zab,
 * because the winner still needs a quorum in discovery, which checks its history again. Apache's election also adopts a newer
 * configuration, and handles a server without a vote, the oracle and a voter that is looking again. The other cases are Zoowalk's own.
 */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import type { Candidate, ElectionRound } from '#15-fast-leader-election/election-round.js';
import { haveSurvivorsAgreed } from '#15-fast-leader-election/extensions/early-finish.js';
import { EmptyVoter } from '#15-fast-leader-election/extensions/empty-voter.js';
import { Joiners } from '#15-fast-leader-election/extensions/joiners.js';
import { missedOurVote } from '#15-fast-leader-election/extensions/missed-vote.js';
import { Probe } from '#15-fast-leader-election/extensions/probe.js';
import { Reconnector } from '#15-fast-leader-election/extensions/reconnector.js';
import { leaderWithSmallerQuorum } from '#15-fast-leader-election/extensions/smaller-quorums.js';
import { type ElectionAttempt, FastLeaderElection } from '#15-fast-leader-election/fast-leader-election.js';
import type { Notification } from '#15-fast-leader-election/notification.js';
import { UNKNOWN_ZXID } from '#15-fast-leader-election/peer/electing-peer.js';

export class ExtendedElection extends FastLeaderElection {
  /** When the latest finalize wait ends, in monotonic milliseconds; null without a quorum. The site draws it. */
  finalizeDeadlineMs: number | null = null;
  private readonly joiners = new Joiners(this.peer, this.electorate, this.options.maxNotificationIntervalMs);
  private probe = new Probe();
  private reconnector: Reconnector | null = null;
  /** Null unless this server is a voter that may have lost its disk. */
  private emptyVoter: EmptyVoter | null = null;
  private lastElection: { readonly leader: ServerId; readonly votes: ElectionRound['votes'] } | null = null;

  protected override beginAttempt(attempt: ElectionAttempt): void {
    this.probe = new Probe(this.peer.stepDown?.hasLostQuorum);
    this.reconnector = new Reconnector(this.world.clock, this.electorate, this.connections, this.peer.diagnosis);
    const isRestricted = this.peer.missingData?.vote === 'restricted' && this.electorate.isVoter(this.peer.id);
    this.emptyVoter = isRestricted ? new EmptyVoter(this.electorate) : null;
    super.beginAttempt(attempt);
  }

  protected override endAttempt(): ElectionAttempt | null {
    this.reconnector?.stop();
    return super.endAttempt();
  }

  protected override finishElection(round: ElectionRound, winner: Vote, outcome: 'elected' | 'joined'): void {
    this.lastElection = { leader: winner.leader, votes: round.votes };
    if (this.reconnector) this.peer.diagnosis?.onElected(winner, this.reconnector.responses);
    super.finishElection(round, winner, outcome);
  }

  // ------------------------------------------------------------------------------------------- receiving

  /** A server whose configuration is out of date adopts the sender's, which shuts this election down and starts another. */
  protected override process(sender: ServerId, notification: Notification): void {
    if (this.electorate.isVoter(sender)) this.reconnector?.responses.set(sender, notification);
    if (this.attempt) this.adoptConfigs(this.attempt, sender, notification);
    if (!this.isShutDown) super.process(sender, notification);
  }

  private adoptConfigs({ timeoutMs }: ElectionAttempt, sender: ServerId, notification: Notification): void {
    const { peer, electorate, candidacy } = this;
    const { config, proposedConfig } = notification;
    if (config !== null && electorate.isNewerConfig(config)) peer.processNewerConfig?.(config);
    else if (proposedConfig !== undefined && this.joiners.mustLearnOf(sender, notification, candidacy, timeoutMs))
      peer.processProposedConfig?.(proposedConfig);
  }

  protected override onNotification(attempt: ElectionAttempt, sender: ServerId, vote: Vote): void {
    if (this.electorate.isVoter(sender) && this.probe.releaseVote(vote)) this.sendNotifications(attempt);
    // A server without a vote may join an established leader, but must not help to elect one.
    if (vote.state === 'looking' && [vote.zxid, this.peer.initialVoteZxid()].includes(UNKNOWN_ZXID)) return;
    this.emptyVoter?.record(sender, vote);
    if (vote.state === 'looking' && this.emptyVoter?.isRestricted(this.candidacy)) {
      for (const [voter, usable] of this.emptyVoter.usableVotes) this.countVote(attempt, voter, usable);
      this.decideOrWait(attempt);
      return;
    }
    if (this.joiners.needsCandidate(sender, vote)) {
      // There is no vote to count yet. The sender ignores candidates from earlier rounds, so catch up with its round.
      if (vote.electionEpoch > attempt.round.electionEpoch) this.restart(attempt, vote.electionEpoch);
      this.resetBackoff(attempt);
      this.decideOrWait(attempt);
      return;
    }
    super.onNotification(attempt, sender, vote);
  }

  /** A server that has only just started looking did not count the votes that it received before, so it gets ours again. */
  protected override countVote(attempt: ElectionAttempt, sender: ServerId, vote: Vote): boolean {
    const { round } = attempt;
    const wasCounted = hasLookingVote(round, sender);
    if (super.countVote(attempt, sender, vote)) return true;
    if (!wasCounted && hasLookingVote(round, sender)) {
      this.resetBackoff(attempt);
      if (missedOurVote(sender, round, this.peer)) this.sendNotification(sender, round.vote);
    }
    return false;
  }

  /** Fewer followers suffice if a change of membership was abandoned, or an oracle picks one of two servers. */
  protected override establishedLeader(round: ElectionRound, sender: ServerId, vote: Vote): Vote | null {
    // Others may have elected this server for the part of a history that it has received.
    if (vote.leader === this.peer.id && this.emptyVoter?.maySupport(vote) === false) return null;
    return super.establishedLeader(round, sender, vote) ?? leaderWithSmallerQuorum(this.electorate, round, vote);
  }

  /** No better vote can be in flight if the last leader has crashed, and all other voters agree. */
  protected override remainingWaitMs(round: ElectionRound): number | null {
    const remainingMs = this.emptyVoter?.maySupport(round.proposal) === false ? null : super.remainingWaitMs(round);
    this.finalizeDeadlineMs = remainingMs === null ? null : this.world.clock.monotonicMs() + remainingMs;
    if (remainingMs === null || this.lastElection === null) return remainingMs;
    return haveSurvivorsAgreed(round, this.lastElection.leader, this.electorate, this.connections) ? 0 : remainingMs;
  }

  // --------------------------------------------------------------------------------------------- sending

  /** A new leader may stop waiting for its followers if a server that elected it is looking again. */
  protected override voteToReplyWith(sender: ServerId, notification: Notification): Vote | null {
    const { peer, electorate } = this;
    const ownVote = super.voteToReplyWith(sender, notification);
    if (ownVote === null) return null;
    if (electorate.isVoter(sender)) peer.lastVotedEpochs?.set(sender, notification.vote.peerEpoch);
    if (ownVote.state === 'leading' && this.lastElection?.votes.get(sender)?.leader === peer.id)
      peer.onVoterLooking?.(sender);
    return ownVote;
  }

  /** A deposed leader's vote does not count until it hears a looking voter, in case it can send but not receive. */
  override sendNotifications(attempt: ElectionAttempt): void {
    super.sendNotifications(attempt, this.probe.voteToBroadcast(attempt.round.vote));
  }

  /** On a timeout, a server that is being added to the ensemble may run for leader, or withdraw. */
  protected override resendNotifications(attempt: ElectionAttempt): void {
    const vote = this.joiners.voteForNewRound(attempt.round, attempt.timeoutMs, this.candidacy);
    if (vote === null) super.resendNotifications(attempt);
    else this.restart(attempt, attempt.round.electionEpoch + 1n, vote);
  }

  /** Tells such a server and the voters about the change that adds it, in case they missed it. */
  protected override send(to: ServerId, notification: Notification & { readonly config: string }): void {
    super.send(to, { ...notification, proposedConfig: this.proposedConfigFor(to, notification.vote) });
  }

  private proposedConfigFor(to: ServerId, { state, leader }: Vote): string | undefined {
    const { committed, proposed } = this.peer.membership;
    if (state !== 'looking' || proposed === null) return undefined;
    const gainsVote = (id: ServerId): boolean => committed.weightOf(id) === 0 && proposed.weightOf(id) > 0;
    return gainsVote(leader) || gainsVote(to) ? proposed.toText() : undefined;
  }

  private restart(attempt: ElectionAttempt, electionEpoch: bigint, vote?: Candidate): void {
    attempt.round = this.newRound(electionEpoch, vote);
    this.sendNotifications(attempt);
  }
}

const hasLookingVote = (round: ElectionRound, id: ServerId): boolean => round.votes.get(id)?.state === 'looking';
