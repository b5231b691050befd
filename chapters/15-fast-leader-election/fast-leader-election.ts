/**
 * Runs Fast Leader Election: sends this server's vote, receives the votes of others, and handles timeouts until a
 * leader is known. `ElectionRound` contains the decision logic.
 *
 * It also replies while this server is not looking, which is how a late joiner learns who the leader is.
 *
 * Invariants: only one election runs at a time; when it ends, the server enters its new state before any other server
 * is told.
 *
 * @apache quorum.FastLeaderElection
 */
import type { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import type { Address, Timer, World } from '#00-introduction/world.js';
import { zxid } from '#06-network-protocol/ids.js';
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import { type ServerId, serverId } from '#14-leader-election/server-id.js';
import { type PeerState, sameVote, type Vote } from '#14-leader-election/vote.js';
import type { ElectingPeer } from '#15-fast-leader-election/electing-peer.js';
import {
  type Candidate,
  ElectionRound,
  type Elector,
  NOTIFICATION_VERSION,
  shouldReply,
} from '#15-fast-leader-election/election-round.js';
import {
  configVersionOf,
  decodeNotification,
  encodeNotification,
  NotificationError,
} from '#15-fast-leader-election/notification.js';
import type { QuorumCnxPeer } from '#15-fast-leader-election/quorum-cnx-manager.js';
import { formatCandidate, NO_CANDIDATE_ID } from '#15-fast-leader-election/vote-format.js';

/** The transport for notifications, implemented by `QuorumCnxManager`. */
export interface ElectionConnections {
  listen(): Promise<void>;
  send(to: ServerId, message: Buffer): void;
  connectAll(): void;
  disconnect(id: ServerId): void;
  isConnectedTo(id: ServerId): boolean;
  haveDelivered(): boolean;
  halt(): void;
}

export interface FastLeaderElectionOptions {
  /** The initial time without notifications after which the vote is resent. Default: 200. */
  readonly minNotificationIntervalMs?: number;
  /** The interval doubles after each timeout, up to this limit. Default: 60,000. */
  readonly maxNotificationIntervalMs?: number;
  /** The previous round number, for tests. By default, a newly started server begins with round 1. */
  readonly lastRound?: bigint;
  /**
   * Called for events that the simulator records.
   * @param vote this server's vote; for `joined`, the vote that it accepted
   * @param other the recipient of a reply; otherwise this server
   */
  readonly onEvent?: (event: ElectionEvent, vote: Vote, other: ServerId) => void;
}

export type ElectionEvent =
  | 'started'
  | 'vote changed'
  | 'round advanced'
  | 'vote resent'
  | 'replied'
  /** This server's proposal has won a quorum. */
  | 'elected'
  /** This server has joined a leader that a quorum already follows. */
  | 'joined';

/** The zxid of a server whose data is missing. Its vote does not count. */
export const UNKNOWN_ZXID = zxid(-1n);

/** The placeholder vote of a non-voter, which loses to every candidate. */
const NO_CANDIDATE: Candidate = {
  leader: serverId(NO_CANDIDATE_ID),
  zxid: zxid(-(2n ** 63n)),
  peerEpoch: -(2n ** 63n),
};

/** The notification timeout at which a joining server withdraws its own candidacy. */
const JOINER_TIMEOUT_MS = 3000;

/** How often an election retries its connections, regardless of the notification backoff. */
const RECONNECT_INTERVAL_MS = 5000;

/** Precedes every real round. A voter therefore replies to a notification from this round, but does not count it. */
const PROBE_ROUND = 0n;

export class FastLeaderElection implements QuorumCnxPeer {
  private readonly world: Pick<World, 'clock' | 'log'>;
  private readonly peer: ElectingPeer;
  private readonly connections: ElectionConnections;
  private readonly options: Required<FastLeaderElectionOptions>;
  /** The round of the last election. */
  private electionEpoch: bigint;
  /** The winner of the last election. */
  private formerLeader: ServerId | null = null;
  /** The votes at the end of the last election. */
  private lastVotes: ReadonlyMap<ServerId, Vote> = new Map();
  private attempt: ElectionAttempt | null = null;
  private isShutDown = false;

  /** @param connect creates the connections, which must deliver their messages to its argument */
  constructor(
    world: Pick<World, 'clock' | 'log'>,
    peer: ElectingPeer,
    connect: (election: QuorumCnxPeer) => ElectionConnections,
    options: FastLeaderElectionOptions = {},
  ) {
    this.world = world;
    this.peer = peer;
    this.options = {
      minNotificationIntervalMs: 200,
      maxNotificationIntervalMs: 60_000,
      lastRound: 0n,
      onEvent: () => {},
      ...options,
    };
    this.electionEpoch = this.options.lastRound;
    this.connections = connect(this);
  }

  /**
   * Starts accepting connections and replying to other servers.
   * @throws {NetworkError} (as a rejection) if an election address cannot be bound
   */
  start(): Promise<void> {
    return this.connections.listen();
  }

  /** The current round number. */
  get logicalClock(): bigint {
    return this.attempt?.round.electionEpoch ?? this.electionEpoch;
  }

  /** The round in progress; null if this server is not looking. */
  get round(): ElectionRound | null {
    return this.attempt?.round ?? null;
  }

  /**
   * Runs an election, which this server may win. The peer must be looking. Its `elected` method is called before the
   * promise resolves.
   * @returns the winning vote, or null if the election was shut down
   */
  lookForLeader(): Promise<Vote | null> {
    invariant('one-election-at-a-time', this.attempt === null);
    if (this.isShutDown) return Promise.resolve(null);
    return new Promise((resolve) => {
      // Wrap around, because a peer can have pushed the round to the maximum value.
      const round = this.createRound(this.elector(), BigInt.asIntN(64, this.electionEpoch + 1n));
      const { minNotificationIntervalMs } = this.options;
      this.attempt = {
        round,
        settle: resolve,
        timer: null,
        timeoutMs: minNotificationIntervalMs,
        respondedVoters: new Set(),
        isProbing: this.peer.hasLostQuorum ?? false,
        reconnectTimer: null,
      };
      this.scheduleReconnect(this.attempt);
      this.world.log.info(
        `looking for a leader, round ${round.electionEpoch}: voting for ${formatCandidate(round.proposal)}`,
      );
      this.onEvent('started', round.vote);
      this.sendNotifications(round);
      this.scheduleTimeout(this.attempt);
    });
  }

  /** Closes all connections. A `lookForLeader` in progress resolves to null. */
  shutdown(): void {
    if (this.isShutDown) return;
    this.isShutDown = true;
    this.connections.halt();
    const { attempt } = this;
    this.attempt = null;
    attempt?.timer?.cancel();
    attempt?.reconnectTimer?.cancel();
    attempt?.settle(null);
  }

  // --------------------------------------------------------------------------------------- QuorumCnxPeer

  electionAddressesOf(id: ServerId): readonly Address[] {
    const servers = this.verifiers.map((verifier) => verifier.allMembers.get(id));
    return servers.flatMap((server) => server?.addresses.map(({ election }) => election) ?? []);
  }

  received(sender: ServerId, message: Buffer): void {
    const notification = this.decode(sender, message);
    if (notification === null || this.isShutDown) return;
    const { vote, config } = notification;
    if (config !== null) this.checkConfigVersion(config);
    if (this.isShutDown) return;
    if (this.attempt !== null) this.onNotification(this.attempt, sender, vote);
    this.reply(sender, vote, config);
  }

  // --------------------------------------------------------------------------------------------- looking

  /** Overridden by tests that inject defects. */
  protected createRound(elector: Elector, electionEpoch: bigint): ElectionRound {
    return new ElectionRound(elector, electionEpoch);
  }

  private onNotification(attempt: ElectionAttempt, sender: ServerId, vote: Vote): void {
    const { round } = attempt;
    if (this.isVoter(sender)) attempt.respondedVoters.add(sender);
    if (attempt.isProbing && vote.state === 'looking' && this.isVoter(sender)) {
      attempt.isProbing = false;
      this.sendNotifications(round);
    }
    if (vote.state === 'looking' && vote.leader === NO_CANDIDATE.leader && this.isJoining(sender)) {
      // A joiner's vote counts only after it adopts a candidate, and it ignores votes from earlier rounds, so move to
      // its round.
      attempt.timeoutMs = this.options.minNotificationIntervalMs;
      if (vote.electionEpoch > round.electionEpoch) this.startRound(attempt, vote.electionEpoch);
    } else if (vote.state === 'looking') {
      if (vote.zxid === UNKNOWN_ZXID || this.peer.initialVoteZxid() === UNKNOWN_ZXID) return;
      const { electionEpoch } = round;
      const hadVote = round.votes.get(sender)?.state === 'looking';
      const isChanged = round.onLookingNotification(sender, vote);
      const hasVote = round.votes.get(sender)?.state === 'looking';
      // Reset the backoff for a new sender, which may have missed the earlier notifications.
      if (isChanged || (hasVote && !hadVote)) attempt.timeoutMs = this.options.minNotificationIntervalMs;
      if (isChanged) {
        this.onEvent(round.electionEpoch > electionEpoch ? 'round advanced' : 'vote changed', round.vote);
        this.sendNotifications(round);
      } else if (hasVote && !hadVote && (this.peer.seeksReelection || this.missedOurVote(round, sender))) {
        this.sendNotification(sender, round.vote);
      }
    } else if (vote.state !== 'observing') {
      const elected =
        round.onEstablishedNotification(sender, vote) ??
        this.leaderFromOracle(vote) ??
        this.leaderOfCommittedConfig(round, vote);
      if (elected !== null) {
        this.onEvent('joined', elected);
        this.finishElection(attempt, elected);
        return;
      }
    }
    // A notification from a non-voter does not show that any voter is reachable.
    if (this.isVoter(sender)) this.scheduleTimeout(attempt);
  }

  /**
   * Whether the sender was still following or leading when it received this server's vote, so that it replied without
   * counting it. A sender that has just lost this very server as its leader is excluded, because this server may be
   * unable to lead.
   */
  private missedOurVote(round: ElectionRound, sender: ServerId): boolean {
    const lastVote = round.outOfElection.get(sender);
    return lastVote !== undefined && lastVote.leader !== this.peer.id;
  }

  /** @apache quorum.FastLeaderElection#receivedLeadingNotification */
  private leaderFromOracle(vote: Vote): Vote | null {
    const { verifier } = this.peer;
    const leads = vote.state === 'leading' && this.isVoter(vote.leader);
    return leads && verifier instanceof QuorumOracleMaj && verifier.mustFollow ? vote : null;
  }

  /**
   * Handles the case in which this server has a proposed configuration, but a quorum of the committed one follows a
   * leader that does not know the proposal. The proposal was then never committed, so its quorum is not required. If
   * that leader is stale, its epoch is rejected later.
   */
  private leaderOfCommittedConfig(round: ElectionRound, vote: Vote): Vote | null {
    if (this.verifiers.length === 1) return null;
    const followers = [...round.outOfElection].filter(([, peerVote]) => sameVote(peerVote, vote)).map(([id]) => id);
    if (!this.peer.verifier.containsQuorum(new Set(followers)) || !round.checkLeader(round.outOfElection, vote))
      return null;
    round.electionEpoch = vote.electionEpoch;
    return vote;
  }

  /** Schedules the end of the finalize wait if there is a quorum, and the notification timeout otherwise. */
  private scheduleTimeout(attempt: ElectionAttempt): void {
    const { clock } = this.world;
    attempt.timer?.cancel();
    const remainingMs = attempt.round.remainingWaitMs(clock.monotonicMs());
    if (remainingMs === 0 || (remainingMs !== null && this.haveSurvivorsAgreed(attempt.round))) {
      this.onEvent('elected', attempt.round.vote);
      this.finishElection(attempt, attempt.round.vote);
    } else if (remainingMs !== null) {
      attempt.timer = clock.schedule(remainingMs, () => this.scheduleTimeout(attempt));
    } else {
      attempt.timer = clock.schedule(attempt.timeoutMs, () => this.onNotificationTimeout(attempt));
    }
  }

  /**
   * Whether the former leader's connection has closed, as it does when its process dies, and every other voter has cast
   * this server's vote. No better vote can then be in flight, so the finalize wait would only prolong the outage.
   */
  private haveSurvivorsAgreed({ vote, votes }: ElectionRound): boolean {
    const { formerLeader, otherVoters } = this;
    if (formerLeader === null || !otherVoters.has(formerLeader) || vote.leader === formerLeader) return false;
    if (this.connections.isConnectedTo(formerLeader)) return false;
    return [...otherVoters].every((id) => {
      const otherVote = votes.get(id);
      return id === formerLeader || (otherVote !== undefined && sameVote(otherVote, vote));
    });
  }

  /** No voter has sent anything for a while. Our notifications may have been lost, or the other servers may be down. */
  private onNotificationTimeout(attempt: ElectionAttempt): void {
    if (this.isMostUpToDateJoiner(attempt.round)) {
      const { id: leader } = this.peer;
      const initialVote = { leader, zxid: this.peer.initialVoteZxid(), peerEpoch: this.peer.currentEpoch() };
      this.startRound(attempt, attempt.round.electionEpoch + 1n, { ...this.elector(), initialVote });
    } else if (this.shouldWithdrawCandidacy(attempt)) this.startRound(attempt, attempt.round.electionEpoch + 1n);
    else this.resendNotifications(attempt.round);
    attempt.timeoutMs = Math.min(2 * attempt.timeoutMs, this.options.maxNotificationIntervalMs);
    this.world.log.info(`no leader yet; next notification timeout is ${attempt.timeoutMs} ms`);
    this.scheduleTimeout(attempt);
  }

  /**
   * A voter that has not responded in this election gets a new connection. The old one may end at a proxy that forwards
   * nothing, or wait for a TCP retransmission long after a partition has healed.
   */
  private scheduleReconnect(attempt: ElectionAttempt): void {
    attempt.reconnectTimer = this.world.clock.schedule(RECONNECT_INTERVAL_MS, () => {
      for (const voter of this.otherVoters) if (!attempt.respondedVoters.has(voter)) this.connections.disconnect(voter);
      this.connections.connectAll();
      this.scheduleReconnect(attempt);
    });
  }

  private startRound(attempt: ElectionAttempt, electionEpoch: bigint, elector = this.elector()): void {
    attempt.round = this.createRound(elector, BigInt.asIntN(64, electionEpoch));
    this.sendNotifications(attempt.round);
  }

  /** Overridden by tests that inject defects. */
  protected resendNotifications(round: ElectionRound): void {
    if (this.connections.haveDelivered()) {
      this.onEvent('vote resent', round.vote);
      this.sendNotifications(round);
    } else {
      this.connections.connectAll();
    }
  }

  /**
   * Whether this server is a voter only in the proposed configuration and has received votes, but none for a candidate
   * as up to date as itself. That happens when the leader fails during a reconfiguration. This server's extra
   * transactions may be committed, in which case only a server that has them may lead, so it runs for election in a new
   * round.
   */
  private isMostUpToDateJoiner({ proposal, votes }: ElectionRound): boolean {
    const { id, role } = this.peer;
    const isProposed = role === 'participant' && proposal.leader === NO_CANDIDATE.leader && this.isVoter(id);
    return isProposed && [...votes.keys()].some((sender) => sender !== id);
  }

  /**
   * A voter that has not seen the proposed configuration cannot vote for a joiner. After a while the joiner withdraws,
   * because an equally up-to-date voter may have appeared.
   */
  private shouldWithdrawCandidacy({ round, timeoutMs }: ElectionAttempt): boolean {
    const { id } = this.peer;
    const joinerTimeoutMs = Math.min(JOINER_TIMEOUT_MS, this.options.maxNotificationIntervalMs);
    return round.proposal.leader === id && this.isJoining(id) && timeoutMs >= joinerTimeoutMs;
  }

  private finishElection(attempt: ElectionAttempt, vote: Vote): void {
    const { peer } = this;
    attempt.timer?.cancel();
    attempt.reconnectTimer?.cancel();
    this.attempt = null;
    this.electionEpoch = attempt.round.electionEpoch;
    this.formerLeader = vote.leader;
    this.lastVotes = attempt.round.votes;
    // The vote may have arrived in an older format. This server reports it with its own state and version.
    const elected = { ...vote, state: this.stateForLeader(vote.leader), version: NOTIFICATION_VERSION };
    this.world.log.info(`${elected.state}: round ${vote.electionEpoch} was won by ${formatCandidate(vote)}`);
    peer.elected(elected);
    attempt.settle(elected);
  }

  private stateForLeader(leader: ServerId): PeerState {
    if (leader === this.peer.id) return 'leading';
    return this.peer.role === 'participant' ? 'following' : 'observing';
  }

  /** A participant initially votes for itself. An observer starts with a placeholder that loses to every candidate. */
  private elector(): Elector {
    const { peer, verifiers } = this;
    const { id } = peer;
    const leader = peer.verifier.votingMembers.has(id) ? id : NO_CANDIDATE.leader;
    if (peer.role === 'observer') return { id, verifiers, initialVote: { ...NO_CANDIDATE, leader } };
    return { id, verifiers, initialVote: { leader, zxid: peer.initialVoteZxid(), peerEpoch: peer.currentEpoch() } };
  }

  private onEvent(event: ElectionEvent, vote: Vote): void {
    this.options.onEvent(event, vote, this.peer.id);
  }

  // ------------------------------------------------------------------------------------------- messages

  /**
   * A leader that lost its quorum may be able to send but not receive. Its vote is usually the best, so the others would
   * elect it and then wait for it in vain. It sends probes instead, until it hears from a voter that can use its vote.
   */
  private sendNotifications(round: ElectionRound): void {
    const vote = this.attempt?.isProbing ? { ...round.vote, electionEpoch: PROBE_ROUND } : round.vote;
    for (const voter of this.otherVoters) this.sendNotification(voter, vote);
  }

  /**
   * A non-voter's vote never counts, so it normally does not reply. The exception is when it has a leader and the
   * sender has an older configuration, because all the voters that the sender knows may have become non-voters.
   */
  private reply(sender: ServerId, received: Vote, config: string | null): void {
    const { peer } = this;
    const ownVote = this.attempt?.round.vote ?? peer.currentVote;
    const hasNewerConfig = this.attempt === null && config !== null && configVersionOf(config) < peer.verifier.version;
    if (ownVote === null || !(this.isVoter(peer.id) || hasNewerConfig)) return;
    if (!this.shouldReply(ownVote, received, this.isVoter(sender))) return;
    if (ownVote.state === 'leading' && this.lastVotes.get(sender)?.leader === peer.id) peer.onVoterLooking?.(sender);
    this.options.onEvent('replied', ownVote, sender);
    this.sendNotification(sender, ownVote);
  }

  /** Overridden by tests that inject defects. */
  protected shouldReply(ownVote: Vote, received: Vote, isVoter: boolean): boolean {
    return shouldReply(ownVote, received, isVoter);
  }

  private sendNotification(to: ServerId, vote: Vote): void {
    this.connections.send(to, encodeNotification({ vote, config: this.peer.verifier.toText() }));
  }

  private decode(sender: ServerId, message: Buffer): ReturnType<typeof decodeNotification> | null {
    try {
      return decodeNotification(message);
    } catch (error) {
      if (!(error instanceof NotificationError)) throw error;
      this.world.log.warn(`dropping a malformed notification from server ${sender}`, error);
      return null;
    }
  }

  // -------------------------------------------------------------------------------------- configurations

  /** The committed configuration, followed by a newer proposed one if there is any. */
  private get verifiers(): Elector['verifiers'] {
    const { verifier, lastSeenVerifier } = this.peer;
    return lastSeenVerifier !== null && lastSeenVerifier.version > verifier.version
      ? [verifier, lastSeenVerifier]
      : [verifier];
  }

  private get otherVoters(): ReadonlySet<ServerId> {
    const voters = new Set(this.verifiers.flatMap((verifier) => [...verifier.votingMembers.keys()]));
    voters.delete(this.peer.id);
    return voters;
  }

  private isVoter(id: ServerId): boolean {
    return this.verifiers.some((verifier) => verifier.votingMembers.has(id));
  }

  /** Whether a server is a voter only in the proposed configuration. */
  private isJoining(id: ServerId): boolean {
    return this.isVoter(id) && !this.peer.verifier.votingMembers.has(id);
  }

  /** A server that missed a reconfiguration must learn about it before it can vote with the others. */
  private checkConfigVersion(config: string): void {
    if (this.attempt === null) return;
    if (configVersionOf(config) > this.peer.verifier.version) this.peer.processNewerConfig?.(config);
  }
}

/** The state of one call to `lookForLeader`. */
interface ElectionAttempt {
  round: ElectionRound;
  readonly settle: (vote: Vote | null) => void;
  timer: Timer | null;
  /** The current time without notifications after which the vote is resent. */
  timeoutMs: number;
  /** The voters from which a notification has arrived. */
  readonly respondedVoters: Set<ServerId>;
  /** Whether this server still withholds its vote, and broadcasts probes instead. */
  isProbing: boolean;
  reconnectTimer: Timer | null;
}
