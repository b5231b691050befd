/** Connects the extensions in this folder to `FastLeaderElection`, which knows none of them by name. */
import type { Clock } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import type { Candidate, ElectionRound } from '#15-fast-leader-election/election-round.js';
import { haveSurvivorsAgreed } from '#15-fast-leader-election/extensions/early-finish.js';
import { Joiners } from '#15-fast-leader-election/extensions/joiners.js';
import { missedOurVote } from '#15-fast-leader-election/extensions/missed-vote.js';
import { Probe } from '#15-fast-leader-election/extensions/probe.js';
import { Reconnector } from '#15-fast-leader-election/extensions/reconnector.js';
import { leaderWithSmallerQuorum } from '#15-fast-leader-election/extensions/smaller-quorums.js';
import type { Notification } from '#15-fast-leader-election/notification.js';
import { type ElectingPeer, UNKNOWN_ZXID } from '#15-fast-leader-election/peer/electing-peer.js';
import type { Electorate } from '#15-fast-leader-election/peer/electorate.js';
import type { ElectionConnections } from '#15-fast-leader-election/quorum-cnx-manager.js';

interface Attempt {
  round: ElectionRound;
  readonly timeoutMs: number;
}

/** `FastLeaderElection` as its extensions see it. */
interface ExtendedElection<A> {
  readonly peer: ElectingPeer;
  readonly options: { readonly maxNotificationIntervalMs: number };
  readonly electorate: Electorate;
  readonly connections: ElectionConnections;
  readonly candidacy: Candidate;
  newRound(electionEpoch: bigint, vote?: Candidate): ElectionRound;
  sendNotification(to: ServerId, vote: Vote): void;
  sendNotifications(attempt: A): void;
  resetBackoff(attempt: A): void;
  decideOrWait(attempt: A): void;
}

export class ElectionExtensions<A extends Attempt> {
  private readonly clock: Clock;
  private readonly election: ExtendedElection<A>;
  private readonly joiners: Joiners;
  private probe = new Probe();
  private reconnector: Reconnector | null = null;
  private lastElection: { readonly leader: ServerId; readonly votes: ElectionRound['votes'] } | null = null;
  /** Whether the sender of the last admitted notification had a vote in the round before it. */
  private wasSenderCounted = false;

  constructor(clock: Clock, election: ExtendedElection<A>) {
    this.clock = clock;
    this.election = election;
    this.joiners = new Joiners(election.peer, election.electorate, election.options.maxNotificationIntervalMs);
  }

  /** This server starts looking. */
  start(): void {
    const { peer, electorate, connections } = this.election;
    this.probe = new Probe(peer.stepDown?.hasLostQuorum);
    this.reconnector = new Reconnector(this.clock, electorate, connections);
  }

  stop(): void {
    this.reconnector?.stop();
  }

  onElected({ votes }: ElectionRound, leader: ServerId): void {
    this.lastElection = { leader, votes };
  }

  voteToBroadcast(vote: Vote): Vote {
    return this.probe.voteToBroadcast(vote);
  }

  adoptConfigs({ timeoutMs }: A, sender: ServerId, notification: Notification): void {
    const { peer, electorate, candidacy } = this.election;
    const { config, proposedConfig } = notification;
    if (config !== null && electorate.isNewerConfig(config)) peer.processNewerConfig?.(config);
    else if (proposedConfig !== undefined && this.joiners.mustLearnOf(sender, notification, candidacy, timeoutMs))
      peer.processProposedConfig?.(proposedConfig);
  }

  proposedConfigFor(to: ServerId, { state, leader }: Vote): string | undefined {
    const { committed, proposed } = this.election.peer.membership;
    if (state !== 'looking' || proposed === null) return undefined;
    const gainsVote = (id: ServerId): boolean => committed.weightOf(id) === 0 && proposed.weightOf(id) > 0;
    return gainsVote(leader) || gainsVote(to) ? proposed.toText() : undefined;
  }

  /** @returns whether the voting rule applies to the notification */
  admit(attempt: A, sender: ServerId, vote: Vote): boolean {
    const { election } = this;
    if (election.electorate.isVoter(sender)) {
      this.reconnector?.onResponse(sender);
      if (this.probe.releaseVote(vote)) election.sendNotifications(attempt);
    }
    if (this.joiners.needsCandidate(sender, vote)) {
      // There is no vote to count yet. The sender ignores candidates from earlier rounds, so catch up with its round.
      if (vote.electionEpoch > attempt.round.electionEpoch) this.restart(attempt, vote.electionEpoch);
      election.resetBackoff(attempt);
      election.decideOrWait(attempt);
      return false;
    }
    this.wasSenderCounted = hasLookingVote(attempt.round, sender);
    // A server that has lost its data may join an established leader, but must not help to elect one.
    return vote.state !== 'looking' || (vote.zxid !== UNKNOWN_ZXID && election.peer.initialVoteZxid() !== UNKNOWN_ZXID);
  }

  /** A server that has only just started looking did not count the votes that it received before. */
  resendIfMissed(attempt: A, sender: ServerId): void {
    const { election } = this;
    const { round } = attempt;
    if (this.wasSenderCounted || !hasLookingVote(round, sender)) return;
    election.resetBackoff(attempt);
    if (missedOurVote(sender, round, election.peer)) election.sendNotification(sender, round.vote);
  }

  /** Fewer followers suffice if a change of membership was abandoned, or an oracle picks one of two servers. */
  acceptLeader(round: ElectionRound, vote: Vote): Vote | null {
    return leaderWithSmallerQuorum(this.election.electorate, round, vote);
  }

  canSkipFinalizeWait(round: ElectionRound): boolean {
    const { electorate, connections } = this.election;
    return this.lastElection !== null && haveSurvivorsAgreed(round, this.lastElection.leader, electorate, connections);
  }

  /** On a timeout, a server that is being added may run for leader, or withdraw. @returns whether it has started a round */
  tryNewRound(attempt: A): boolean {
    const vote = this.joiners.voteForNewRound(attempt.round, attempt.timeoutMs, this.election.candidacy);
    if (vote !== null) this.restart(attempt, attempt.round.electionEpoch + 1n, vote);
    return vote !== null;
  }

  /** A new leader may stop waiting for its followers if a server that elected it is looking again. */
  onReply(sender: ServerId, received: Vote, ownVote: Vote): void {
    const { peer, electorate } = this.election;
    if (electorate.isVoter(sender)) peer.lastVotedEpochs?.set(sender, received.peerEpoch);
    if (ownVote.state === 'leading' && this.lastElection?.votes.get(sender)?.leader === peer.id)
      peer.onVoterLooking?.(sender);
  }

  private restart(attempt: A, electionEpoch: bigint, vote?: Candidate): void {
    attempt.round = this.election.newRound(electionEpoch, vote);
    this.election.sendNotifications(attempt);
  }
}

const hasLookingVote = (round: ElectionRound, id: ServerId): boolean => round.votes.get(id)?.state === 'looking';
