/**
 * The decision logic of Fast Leader Election on one server: which candidate it votes for, which votes it has received,
 * and whether they form a quorum. This file has no clock, timers or connections. `FastLeaderElection` owns those,
 * passes notifications in, and acts on the results.
 *
 * Servers vote in numbered *rounds* (`electionEpoch`, the logical clock). A *looking* server, which has no leader, starts
 * a round by voting for itself. When it learns of a better candidate, it adopts that vote and broadcasts it. The best
 * candidate therefore spreads to all connected servers, until a quorum casts the same vote.
 *
 * Rounds are unrelated to Zab's epochs, and the winner is only a prospective leader until a quorum accepts its new
 * epoch. A `Vote` holds a candidate, a round and its sender's state, and travels in a *notification*. Two votes match
 * (`sameVote`) if they name the same leader and epoch and, while either sender is looking, the same zxid and round.
 *
 * A *configuration* (`QuorumVerifier`) lists the voters and decides which sets of them are quorums: normally
 * majorities, but voters can have weights. One configuration is active, or two while the membership is changing.
 *
 * Invariants: within a round, a vote is only replaced by a better one; votes from different rounds never elect a
 * new leader together; the winner has a quorum in every active configuration.
 *
 * @apache quorum.FastLeaderElection
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { sameVote, type Vote } from '#14-leader-election/vote.js';

/** A potential leader, ranked by its current epoch (`peerEpoch`) and its last logged zxid. */
export type Candidate = Pick<Vote, 'leader' | 'zxid' | 'peerEpoch'>;

/** The server that runs this election. */
export interface Elector {
  readonly id: ServerId;
  /** The vote with which it starts each round: itself. A non-voter uses a placeholder that loses to every candidate. */
  readonly initialVote: Candidate;
  /** The committed configuration, followed by a newer proposed one if there is any. */
  readonly verifiers: readonly QuorumVerifier[];
}

/** How long a server waits for a better vote after it has seen a quorum. */
export const FINALIZE_WAIT_MS = 200;

/** The version of the notifications that this release sends. */
export const NOTIFICATION_VERSION = 2;

/**
 * Whether `challenger` is a strictly better candidate than `current`.
 *
 * The order ensures that no committed transaction is lost. A transaction commits once a quorum has it, so every quorum
 * includes a server that has it, and the most up-to-date server of that quorum has all committed transactions. The
 * epoch ranks first, because the history of a later leader outweighs any number of transactions from an earlier one.
 * The last zxid ranks second. The higher ID breaks a tie, so that two equal servers do not wait for each other.
 *
 * A challenger with zero weight in all of the configurations is never better.
 *
 * @apache quorum.FastLeaderElection#totalOrderPredicate
 * @lab 15.1
 */
export function totalOrderPredicate(
  challenger: Candidate,
  current: Candidate,
  verifiers: readonly QuorumVerifier[],
): boolean {
  throw new Error('lab 15.1 is not written yet: totalOrderPredicate');
}

export class ElectionRound {
  /** The round number. It changes when this server learns that others are in a later round. */
  electionEpoch: bigint;
  /** The candidate that this server currently votes for. */
  proposal: Candidate;
  /** The latest vote of each voter in this round, including this server's own. */
  readonly votes = new Map<ServerId, Vote>();
  /**
   * The latest vote that each voter sent while following or leading, from any round. An entry remains when its sender
   * starts looking again.
   */
  readonly outOfElection = new Map<ServerId, Vote>();
  private readonly elector: Elector;
  /** The vote that has a quorum and the time when that quorum was first seen; null if there is none. */
  private finalizing: { readonly vote: Vote; readonly sinceMs: number } | null = null;

  /** @param electionEpoch the number of the new round */
  constructor(elector: Elector, electionEpoch: bigint) {
    this.elector = elector;
    this.electionEpoch = electionEpoch;
    this.proposal = elector.initialVote;
    this.updateProposal(elector.initialVote);
  }

  /** The vote that this server sends to all voters in this round. */
  get vote(): Vote {
    const { leader, zxid, peerEpoch } = this.proposal;
    const { electionEpoch } = this;
    return { leader, zxid, peerEpoch, electionEpoch, state: 'looking', version: NOTIFICATION_VERSION };
  }

  /** Whether a server is a voter in any of the configurations. */
  isVoter(id: ServerId): boolean {
    return this.elector.verifiers.some((verifier) => verifier.votingMembers.has(id));
  }

  /**
   * Whether the servers that cast the same vote as `vote` form a quorum in every configuration.
   * @param votes the latest vote of each server; all of these servers are voters
   * @apache quorum.FastLeaderElection#getVoteTracker
   * @lab 15.2
   */
  hasQuorum(votes: ReadonlyMap<ServerId, Vote>, vote: Vote): boolean {
    throw new Error('lab 15.2 is not written yet: ElectionRound.hasQuorum');
  }

  /**
   * Handles a vote from a server that is also looking.
   *
   * A vote has no effect if its sender or its candidate is not a voter, or if it is from an earlier round. After any
   * other vote:
   * - This server is in the vote's round, and `votes` holds exactly the latest votes of that round.
   * - Its proposal is its initial vote, or else the best of the better candidates (`isBetter`) that looking voters have
   *   sent it in that round. A candidate from an earlier round may have failed since.
   *
   * A *newcomer* is a looking sender whose vote is its first entry in `votes`.
   * @returns whether to send this server's vote to all voters, which costs a message for each. It must be true if that
   * vote has changed. Otherwise it must be false, except for a newcomer. Answering one with a broadcast is safe, but wastes
   * messages.
   * @apache quorum.FastLeaderElection#lookForLeader
   * @lab 15.3
   */
  onLookingNotification(sender: ServerId, received: Vote): boolean {
    throw new Error('lab 15.3 is not written yet: ElectionRound.onLookingNotification');
  }

  /**
   * Decides when the election ends. A quorum for the current proposal is not final: a better vote may be in flight, and
   * a server that changes its vote withdraws its support. The proposal must therefore keep its quorum for
   * `FINALIZE_WAIT_MS` without interruption, in one round, measured from when the quorum was first seen.
   *
   * Restarting the wait for a newcomer is safe, but wastes time in which the ensemble serves no client. Nothing else may
   * prolong it.
   *
   * Called after every notification, and when the previously returned time has elapsed.
   * @param nowMs monotonic time in milliseconds
   * @returns the milliseconds left to wait; 0 if the proposal is elected; null if it has no quorum
   * @apache quorum.FastLeaderElection#lookForLeader
   * @lab 15.4
   */
  remainingWaitMs(nowMs: number): number | null {
    throw new Error('lab 15.4 is not written yet: ElectionRound.remainingWaitMs');
  }

  /**
   * Handles a vote from a server that is following or leading, which means that there is a leader or recently was one.
   *
   * A vote has no effect if its sender or its candidate is not a voter. Any other vote belongs in `outOfElection`,
   * because the leader may have been elected in a round that this server never saw. A vote from this server's round
   * also belongs in `votes`.
   *
   * The leader is accepted if one collection in which the vote belongs both has a quorum for it and satisfies
   * `checkLeader`. This server is then in the round of the received vote, even if that is earlier than its own.
   * Otherwise its round and its proposal do not change.
   * @returns the received vote if its leader is accepted; null if this server must keep looking
   * @apache quorum.FastLeaderElection#receivedFollowingNotification
   * @lab 15.5
   */
  onEstablishedNotification(sender: ServerId, received: Vote): Vote | null {
    throw new Error('lab 15.5 is not written yet: ElectionRound.onEstablishedNotification');
  }

  /**
   * Whether the leader that `vote` names can be trusted to be leading. Followers may not have noticed that it has
   * failed, and would otherwise elect it again and again. If the leader is another server, its own vote in `votes` must
   * say that it is leading. If the leader is this server, the vote must be from the current round, because this server
   * does not remember its role from before the election.
   * @param votes the latest vote of each server
   * @apache quorum.FastLeaderElection#checkLeader
   * @lab 15.5
   */
  checkLeader(votes: ReadonlyMap<ServerId, Vote>, vote: Vote): boolean {
    throw new Error('lab 15.5 is not written yet: ElectionRound.checkLeader');
  }

  /** `totalOrderPredicate` with this election's configurations. */
  protected isBetter(challenger: Candidate, current: Candidate): boolean {
    return totalOrderPredicate(challenger, current, this.elector.verifiers);
  }

  /** Votes for a candidate. This server's vote is counted like any other, but only if it is a voter. */
  protected updateProposal(candidate: Candidate): void {
    this.proposal = candidate;
    if (this.isVoter(this.elector.id)) this.votes.set(this.elector.id, this.vote);
  }
}

/**
 * Whether this server must reply to a notification with its own vote. A sender gets a reply exactly if it can use that
 * vote and cannot be assumed to have it. Two servers that replied to each other's replies would never stop.
 * - Only a looking server can use a vote. It can use any vote from a server that is not looking, and a looking server's
 *   vote unless that is from an earlier round than its own.
 * - A looking server broadcasts its vote, but only to voters, and only those in its round can be assumed to have it. A
 *   server that is not looking broadcasts nothing.
 * @param self this server's state and round
 * @param isVoter whether the sender is a voter
 * @apache quorum.FastLeaderElection.Messenger.WorkerReceiver
 * @lab 15.6
 */
export function shouldReply(self: Pick<Vote, 'state' | 'electionEpoch'>, received: Vote, isVoter: boolean): boolean {
  throw new Error('lab 15.6 is not written yet: shouldReply');
}
