/**
 * What simulated elections have come to see. A run in which nothing difficult happens proves nothing; so it is counted
 * what did, and tests ask for each of these at least so many times.
 */
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { sameVote, type Vote } from '#14-leader-election/vote.js';
import type { ElectionEvent } from '#15-fast-leader-election/fast-leader-election.js';
import type { QuorumCnxEvent } from '#15-fast-leader-election/quorum-cnx-manager.js';

export const COVERAGE_MARKS = [
  /** Two candidates of one round each had a vote besides their own. */
  'split vote',
  /** The winner had supporters whose logs were as good as its own. */
  'tie broken by the id',
  /** The winner's log was longer than that of some supporter, of the same epoch. */
  'won by the zxid',
  /** A supporter had more transactions, and the winner a later epoch. */
  'won by the epoch',
  /** A leader was found that others had elected. */
  'late joiner',
  /** An observer found its leader. */
  'observer',
  /** Somebody better, because of a later epoch, turned up. */
  'vote changed for a newer epoch',
  /** A quorum was there, and in the time of waiting somebody better turned up. */
  'wait ended by a better vote',
  /** A server heard of a later round. */
  'round left behind',
  /** A server found its leader in an earlier round than the one that it was in. */
  'round went back',
  /** A vote of an earlier round arrived. */
  'vote of an old round',
  /** A server in an earlier round was told so. */
  'straggler answered',
  /** Silence: the vote was said again. */
  'said again',
  /** A connection was closed since its opener had the smaller id. */
  'dropped by the sid rule',
  /** A new connection began with the last message of the one before. */
  'last message repeated',
  /** A server that was down takes part again. */
  'restart',
  /** The one that leads did not get enough followers, or lost them. */
  'leader gave up',
  /** Two servers believed at the same time that they lead. */
  'two leaders at once',
] as const;

export type CoverageMark = (typeof COVERAGE_MARKS)[number];

/** A tally of situations. */
export type CoverageTally = Record<CoverageMark, number>;

export const emptyTally = (): CoverageTally =>
  Object.fromEntries(COVERAGE_MARKS.map((mark) => [mark, 0])) as CoverageTally;

export class ElectionCoverage {
  readonly tally: CoverageTally = emptyTally();
  private readonly verifier: QuorumVerifier;
  /** What each server votes for. */
  private readonly ownVotes = new Map<ServerId, Vote>();
  /** What each server voted for when its last search began. */
  private readonly initialVotes = new Map<ServerId, Vote>();
  /** By listener and speaker: the last word that was heard in the present search. */
  private readonly lastReceived = new Map<ServerId, Map<ServerId, Vote>>();
  /** By round and candidate: who else voted for it. */
  private readonly supporters = new Map<bigint, Map<ServerId, Set<ServerId>>>();
  private readonly leading = new Set<ServerId>();

  constructor(verifier: QuorumVerifier) {
    this.verifier = verifier;
  }

  count(mark: CoverageMark): void {
    this.tally[mark]++;
  }

  onConnectionEvent(event: QuorumCnxEvent): void {
    if (event === 'connect-back requested') this.count('dropped by the sid rule');
    if (event === 'last message resent') this.count('last message repeated');
  }

  onNotification(receiver: ServerId, sender: ServerId, vote: Vote): void {
    const ownVote = this.ownVotes.get(receiver);
    if (ownVote === undefined) return;
    const isOld = vote.state === 'looking' && vote.electionEpoch < ownVote.electionEpoch;
    if (isOld && this.verifier.votingMembers.has(sender)) this.count('vote of an old round');
    this.lastReceived.get(receiver)?.set(sender, vote);
  }

  /** As `FastLeaderElection` tells it. */
  onElectionEvent(server: ServerId, event: ElectionEvent, vote: Vote, other: ServerId): void {
    const previous = this.ownVotes.get(server);
    if (event === 'started') this.onElectionStart(server, vote);
    else if (event === 'vote changed') this.onVoteChange(server, previous, vote);
    else if (event === 'round advanced') this.count('round left behind');
    else if (event === 'vote resent') this.count('said again');
    else if (event === 'replied') this.onReply(vote, other);
    else if (event === 'joined') this.onJoin(server, previous, vote);
    else if (event === 'elected' && vote.leader === server) this.onWin(server, vote);
    if (event === 'started' || event === 'vote changed' || event === 'round advanced') this.recordVote(server, vote);
    if (event === 'joined' || event === 'elected') this.onElectionEnd(server, vote);
  }

  crashed(server: ServerId): void {
    this.ownVotes.delete(server);
    this.lastReceived.delete(server);
    this.leading.delete(server);
  }

  private onElectionStart(server: ServerId, vote: Vote): void {
    this.lastReceived.set(server, new Map());
    this.initialVotes.set(server, vote);
    if (this.leading.delete(server)) this.count('leader gave up');
    this.ownVotes.set(server, vote);
  }

  private onVoteChange(server: ServerId, previous: Vote | undefined, vote: Vote): void {
    if (previous === undefined) return;
    if (vote.peerEpoch > previous.peerEpoch) this.count('vote changed for a newer epoch');
    const received = this.lastReceived.get(server) ?? new Map<ServerId, Vote>();
    const same = [...received].filter(([, peerVote]) => sameVote(peerVote, previous)).map(([id]) => id);
    if (this.verifier.containsQuorum(new Set([server, ...same]))) this.count('wait ended by a better vote');
  }

  private recordVote(server: ServerId, vote: Vote): void {
    this.ownVotes.set(server, vote);
    if (vote.leader === server || !this.verifier.votingMembers.has(server)) return;
    const round = this.supporters.get(vote.electionEpoch) ?? new Map<ServerId, Set<ServerId>>();
    this.supporters.set(vote.electionEpoch, round);
    const others = round.get(vote.leader);
    if (others) others.add(server);
    else if (round.set(vote.leader, new Set([server])).size === 2) this.count('split vote');
  }

  private onReply(vote: Vote, to: ServerId): void {
    if (vote.state === 'looking' && this.verifier.votingMembers.has(to)) this.count('straggler answered');
  }

  private onJoin(server: ServerId, previous: Vote | undefined, vote: Vote): void {
    this.count('late joiner');
    if (previous !== undefined && vote.electionEpoch < previous.electionEpoch) this.count('round went back');
    if (!this.verifier.votingMembers.has(server)) this.count('observer');
  }

  private onWin(server: ServerId, vote: Vote): void {
    const losers = [...(this.lastReceived.get(server) ?? [])].filter(([, peerVote]) => peerVote.leader === server);
    const logs = losers.flatMap(([id]) => this.initialVotes.get(id) ?? []);
    const sameEpoch = logs.filter(({ peerEpoch }) => peerEpoch === vote.peerEpoch);
    if (sameEpoch.some((log) => log.zxid === vote.zxid)) this.count('tie broken by the id');
    if (sameEpoch.some((log) => log.zxid < vote.zxid)) this.count('won by the zxid');
    const transactions = (zxid: bigint): bigint => zxid & 0xffff_ffffn;
    const earlier = logs.filter(({ peerEpoch }) => peerEpoch < vote.peerEpoch);
    if (earlier.some((log) => transactions(log.zxid) > transactions(vote.zxid))) this.count('won by the epoch');
  }

  private onElectionEnd(server: ServerId, vote: Vote): void {
    this.ownVotes.delete(server);
    if (vote.leader !== server) return;
    this.leading.add(server);
    if (this.leading.size > 1) this.count('two leaders at once');
  }
}
