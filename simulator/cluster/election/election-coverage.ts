/**
 * Coverage marks for simulated elections. A run that never reaches a hard case proves nothing, so these cases are
 * counted, and the tests require a minimum count of each.
 */
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { sameVote, type Vote } from '#14-leader-election/vote.js';
import type { QuorumCnxEvent } from '#15-fast-leader-election/quorum-cnx-manager.js';
import type { ElectionEvent } from '#15-fast-leader-election/reporting/election-reporter.js';

export const COVERAGE_MARKS = [
  /** Two candidates in one round each had a vote besides their own. */
  'split vote',
  /** The winner had a supporter with the same epoch and zxid. */
  'tie broken by server id',
  /** The winner had a higher zxid than a supporter in the same epoch. */
  'won by zxid',
  /** A supporter had more transactions, but the winner had a later epoch. */
  'won by epoch',
  /** A server joined a leader that others had already elected. */
  'late joiner',
  /** An observer found its leader. */
  'observer',
  /** A server switched its vote to a candidate with a later epoch. */
  'vote changed for a newer epoch',
  /** A better vote arrived during the finalize wait, after a quorum had agreed. */
  'wait ended by a better vote',
  /** A server learned of a later round and moved to it. */
  'advanced to a later round',
  /** A server joined a leader that was elected in an earlier round than its own. */
  'joined a leader from an earlier round',
  /** A vote from an earlier round arrived. */
  'vote from an earlier round',
  /** A server replied to a peer that was in an earlier round. */
  'straggler answered',
  /** A server received nothing before its timeout and resent its vote. */
  'vote resent after a timeout',
  /** A connection was closed because its initiator had the lower server id. */
  'connection dropped by the server id rule',
  /** A new connection started by resending the last message of the previous one. */
  'last message resent',
  /** A crashed server restarted. */
  'restart',
  /** A leader never gained a quorum of followers, or lost it. */
  'leader stepped down',
  /** Two servers were in the LEADING state at the same time. */
  'two leaders at once',
] as const;

export type CoverageMark = (typeof COVERAGE_MARKS)[number];

/** How often each mark was reached. */
export type CoverageTally = Record<CoverageMark, number>;

export const emptyTally = (): CoverageTally =>
  Object.fromEntries(COVERAGE_MARKS.map((mark) => [mark, 0])) as CoverageTally;

export class ElectionCoverage {
  readonly tally: CoverageTally = emptyTally();
  private readonly verifier: QuorumVerifier;
  /** Each server's current vote. */
  private readonly ownVotes = new Map<ServerId, Vote>();
  /** Each server's vote at the start of its latest election. */
  private readonly initialVotes = new Map<ServerId, Vote>();
  /** By receiver and sender: the latest vote delivered in the current election. */
  private readonly lastReceived = new Map<ServerId, Map<ServerId, Vote>>();
  /** By round and candidate: the other servers that voted for it. */
  private readonly supporters = new Map<bigint, Map<ServerId, Set<ServerId>>>();
  private readonly leading = new Set<ServerId>();

  constructor(verifier: QuorumVerifier) {
    this.verifier = verifier;
  }

  count(mark: CoverageMark): void {
    this.tally[mark]++;
  }

  onConnectionEvent(event: QuorumCnxEvent): void {
    if (event === 'connect-back requested') this.count('connection dropped by the server id rule');
    if (event === 'last message resent') this.count('last message resent');
  }

  onNotification(receiver: ServerId, sender: ServerId, vote: Vote): void {
    const ownVote = this.ownVotes.get(receiver);
    if (ownVote === undefined) return;
    const isOld = vote.state === 'looking' && vote.electionEpoch < ownVote.electionEpoch;
    if (isOld && this.verifier.votingMembers.has(sender)) this.count('vote from an earlier round');
    this.lastReceived.get(receiver)?.set(sender, vote);
  }

  /** Receives the events of `FastLeaderElection`. */
  onElectionEvent(server: ServerId, event: ElectionEvent, vote: Vote, other: ServerId): void {
    const previous = this.ownVotes.get(server);
    if (event === 'started') this.onElectionStart(server, vote);
    else if (event === 'vote changed') this.onVoteChange(server, previous, vote);
    else if (event === 'round advanced') this.count('advanced to a later round');
    else if (event === 'vote resent') this.count('vote resent after a timeout');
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
    if (this.leading.delete(server)) this.count('leader stepped down');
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
    if (previous !== undefined && vote.electionEpoch < previous.electionEpoch)
      this.count('joined a leader from an earlier round');
    if (!this.verifier.votingMembers.has(server)) this.count('observer');
  }

  private onWin(server: ServerId, vote: Vote): void {
    const losers = [...(this.lastReceived.get(server) ?? [])].filter(([, peerVote]) => peerVote.leader === server);
    const logs = losers.flatMap(([id]) => this.initialVotes.get(id) ?? []);
    const sameEpoch = logs.filter(({ peerEpoch }) => peerEpoch === vote.peerEpoch);
    if (sameEpoch.some((log) => log.zxid === vote.zxid)) this.count('tie broken by server id');
    if (sameEpoch.some((log) => log.zxid < vote.zxid)) this.count('won by zxid');
    const transactions = (zxid: bigint): bigint => zxid & 0xffff_ffffn;
    const earlier = logs.filter(({ peerEpoch }) => peerEpoch < vote.peerEpoch);
    if (earlier.some((log) => transactions(log.zxid) > transactions(vote.zxid))) this.count('won by epoch');
  }

  private onElectionEnd(server: ServerId, vote: Vote): void {
    this.ownVotes.delete(server);
    if (vote.leader !== server) return;
    this.leading.add(server);
    if (this.leading.size > 1) this.count('two leaders at once');
  }
}
