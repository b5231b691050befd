/**
 * Checks the invariants of a simulated election. It has a global view that no server has: every notification sent,
 * every notification delivered, and every server's log.
 *
 * Invariants:
 *
 * - `leader-has-a-quorum`: when a server ends its election, a quorum of voters supports its leader, judging by the
 *   latest notification that it received from each during this election. The quorum is either in the leader's round,
 *   counting the server's own vote, or consists of servers that already have a leader; in that case the leader itself
 *   must have reported that it is LEADING.
 * - `leader-is-most-up-to-date-in-quorum`: a new leader has a quorum of supporters of which none had a higher (epoch,
 *   zxid, id) when it voted, and the winning vote matches the leader's actual log.
 * - `one-leader-per-established-round`: at most one leader gains a quorum in a round. A server's record is discarded
 *   when it crashes or returns to an earlier round.
 * - `message-rate-is-bounded`: no server sends a peer more messages per second than an election can need.
 */
import { invariant } from '#00-introduction/invariant.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import type { Candidate } from '#15-fast-leader-election/election-round.js';
import { formatCandidate } from '#15-fast-leader-election/reporting/vote-format.js';

/** A vote, and the state of the sender's own log when it was sent. */
export interface SentVote {
  readonly vote: Vote;
  readonly senderLog: Candidate;
}

/** Per sender and receiver. This is twice the maximum seen in 10,000 runs. */
const MAX_MESSAGES_PER_SECOND = 50;

export class ElectionChecker {
  private readonly verifier: QuorumVerifier;
  /** By receiver and sender: every vote delivered since the receiver's election started. */
  private readonly receivedVotes = new Map<ServerId, Map<ServerId, SentVote[]>>();
  /** By server and round: the leaders that it has accepted in that round. */
  private readonly leaders = new Map<ServerId, Map<bigint, Set<ServerId>>>();

  /** Describes the most recent check, and so explains a violation. */
  details = '';
  /** Whether the latest election to end had neither a quorum of supporters nor a leader that had reported LEADING. */
  isUnsupported = false;
  /** By sender and receiver: the messages sent in the current one-second window. */
  private readonly sendRates = new Map<string, { sinceMs: number; messages: number }>();

  constructor(verifier: QuorumVerifier) {
    this.verifier = verifier;
  }

  /** @throws {InvariantViolation} */
  sent(sender: ServerId, receiver: string, atMs: number): void {
    const link = `${sender} ${receiver}`;
    let rate = this.sendRates.get(link);
    if (rate === undefined || atMs - rate.sinceMs >= 1000) {
      rate = { sinceMs: atMs, messages: 0 };
      this.sendRates.set(link, rate);
    }
    rate.messages++;
    if (rate.messages > MAX_MESSAGES_PER_SECOND) {
      this.details = `server ${sender} sent ${rate.messages} messages to ${receiver} within one second`;
    }
    invariant('message-rate-is-bounded', rate.messages <= MAX_MESSAGES_PER_SECOND);
  }

  onElectionStart(receiver: ServerId): void {
    this.receivedVotes.set(receiver, new Map());
  }

  arrived(receiver: ServerId, sender: ServerId, sentVote: SentVote): void {
    const bySender = this.receivedVotes.get(receiver);
    const sentVotes = bySender?.get(sender);
    if (sentVotes) sentVotes.push(sentVote);
    else bySender?.set(sender, [sentVote]);
  }

  /** The server has lost its volatile state. */
  crashed(server: ServerId): void {
    this.receivedVotes.delete(server);
    this.leaders.delete(server);
  }

  /**
   * Checks a server that has ended its election.
   * @param lastOwnVote its own vote at that moment
   * @param self the state of its own log
   * @throws {InvariantViolation}
   */
  elected(
    server: ServerId,
    vote: Vote,
    lastOwnVote: Candidate & { readonly electionEpoch: bigint },
    self: Candidate,
  ): void {
    const inRound = this.supporters(server, vote, (peerVote) => peerVote.electionEpoch === vote.electionEpoch);
    const established = this.supporters(
      server,
      vote,
      (peerVote) => peerVote.state === 'following' || peerVote.state === 'leading',
    );
    const ownVote =
      lastOwnVote.leader === vote.leader && lastOwnVote.electionEpoch === vote.electionEpoch ? [server] : [];
    this.details =
      `server ${server} chose server ${vote.leader} as its leader in round ${vote.electionEpoch}; votes for it in this ` +
      `round: ${formatIds([...inRound.keys(), ...ownVote])}; servers that already have it as their leader: ${formatIds(established.keys())}`;
    const isConfirmed = established.get(vote.leader)?.vote.state === 'leading';
    this.isUnsupported = !isConfirmed && !this.isQuorum([server, ...inRound.keys(), ...established.keys()]);
    invariant(
      'leader-has-a-quorum',
      this.isQuorum([...inRound.keys(), ...ownVote]) || (this.isQuorum(established.keys()) && isConfirmed),
    );
    if (vote.leader === server) this.checkWinner(server, vote, inRound, self);
    this.recordLeader(server, vote);
    this.checkRound(vote.electionEpoch);
  }

  /** The senders whose latest matching notification names the same leader as `vote`. */
  private supporters(server: ServerId, vote: Vote, matches: (peerVote: Vote) => boolean): Map<ServerId, SentVote> {
    const supporters = new Map<ServerId, SentVote>();
    for (const [sender, sentVotes] of this.receivedVotes.get(server) ?? []) {
      const last = sentVotes.findLast(({ vote: peerVote }) => matches(peerVote));
      if (last?.vote.leader === vote.leader) supporters.set(sender, last);
    }
    return supporters;
  }

  private isQuorum(servers: Iterable<ServerId>): boolean {
    return this.verifier.containsQuorum(new Set(servers));
  }

  private checkWinner(server: ServerId, vote: Vote, supporters: Map<ServerId, SentVote>, self: Candidate): void {
    const notGreater = [...supporters].filter(([, { senderLog }]) => !isGreater(senderLog, vote)).map(([id]) => id);
    const greater = [...supporters].filter(([, { senderLog }]) => isGreater(senderLog, vote));
    this.details =
      `server ${server} won with the vote ${formatCandidate(vote)}, and its log is at ${formatCandidate(self)}; ` +
      `supporters that are more up to date: ${greater.map(([, { senderLog }]) => formatCandidate(senderLog)).join(', ') || 'none'}`;
    invariant(
      'leader-is-most-up-to-date-in-quorum',
      this.isQuorum([server, ...notGreater]) && vote.zxid === self.zxid && vote.peerEpoch === self.peerEpoch,
    );
  }

  private recordLeader(server: ServerId, vote: Vote): void {
    const rounds = this.leaders.get(server) ?? new Map<bigint, Set<ServerId>>();
    this.leaders.set(server, rounds);
    for (const round of rounds.keys()) if (round > vote.electionEpoch) rounds.delete(round);
    rounds.set(vote.electionEpoch, (rounds.get(vote.electionEpoch) ?? new Set()).add(vote.leader));
  }

  private checkRound(round: bigint): void {
    const followers = new Map<ServerId, Set<ServerId>>();
    for (const [server, rounds] of this.leaders) {
      for (const leader of rounds.get(round) ?? []) {
        followers.set(leader, (followers.get(leader) ?? new Set()).add(server));
      }
    }
    const established = [...followers.values()].filter((servers) => this.verifier.containsQuorum(servers));
    if (established.length > 1)
      this.details = `in round ${round}, more than one of the leaders ${formatIds(followers.keys())} had a quorum`;
    invariant('one-leader-per-established-round', established.length <= 1);
  }
}

const formatIds = (servers: Iterable<ServerId>): string => [...servers].sort().join(', ') || 'none';

/** Deliberately duplicates the vote ordering: the checker must not depend on the code under test. */
function isGreater(one: Candidate, other: Candidate): boolean {
  if (one.peerEpoch !== other.peerEpoch) return one.peerEpoch > other.peerEpoch;
  return one.zxid === other.zxid ? one.leader > other.leader : one.zxid > other.zxid;
}
