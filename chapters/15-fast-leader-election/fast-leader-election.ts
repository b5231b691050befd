/**
 * Elects a leader: tells the others what this server votes for, hears what they vote for, and waits, until it knows who
 * leads. What to think of all that it hears is in `ElectionRound`.
 *
 * It also answers when this server is not looking: one that comes later learns from the answers who leads.
 *
 * Invariants: one search at a time; when a search ends, the server has its new state before anybody hears of it.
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

/** What brings messages to other servers, and theirs here: a `QuorumCnxManager`. */
export interface ElectionConnections {
  listen(): Promise<void>;
  send(to: ServerId, message: Buffer): void;
  connectAll(): void;
  disconnect(id: ServerId): void;
  haveDelivered(): boolean;
  halt(): void;
}

export interface FastLeaderElectionOptions {
  /** How long nothing has to be heard before something is said again, at first. Default: 200. */
  readonly minNotificationIntervalMs?: number;
  /** It doubles each time, up to this. Default: 60 000. */
  readonly maxNotificationIntervalMs?: number;
  /** The number of the last round, for tests: a server that has just started begins with round 1. */
  readonly lastRound?: bigint;
  /**
   * Told of what is worth counting.
   * @param vote the server's own; of `joins` the one that it believes
   * @param other who is answered; otherwise this server
   */
  readonly onEvent?: (event: ElectionEvent, vote: Vote, other: ServerId) => void;
}

export type ElectionEvent =
  | 'begins'
  | 'changes its vote'
  | 'leaves a round behind'
  | 'says it again'
  | 'answers'
  /** A quorum has voted, and this server with it. */
  | 'elects'
  /** A quorum has a leader already. */
  | 'joins';

/** A server whose log has not been read knows nothing, and votes for nobody. */
export const UNKNOWN_ZXID = zxid(-1n);

/** Of one that has no vote: it loses to all. */
const NO_CANDIDATE: Candidate = {
  leader: serverId(NO_CANDIDATE_ID),
  zxid: zxid(-(2n ** 63n)),
  peerEpoch: -(2n ** 63n),
};

/** A silence after which a server that is joining gives up its own candidacy. */
const JOINER_TIMEOUT_MS = 3000;

/** How often a search retries its connections, however long the interval between notifications has grown. */
const RECONNECT_INTERVAL_MS = 5000;

export class FastLeaderElection implements QuorumCnxPeer {
  private readonly world: Pick<World, 'clock' | 'log'>;
  private readonly peer: ElectingPeer;
  private readonly connections: ElectionConnections;
  private readonly options: Required<FastLeaderElectionOptions>;
  /** The round of the last search. */
  private electionEpoch: bigint;
  private attempt: ElectionAttempt | null = null;
  private isShutDown = false;

  /** @param connect makes the connections; what they receive is to be handed to this object */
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
   * Begins to listen to others, and to answer them.
   * @throws {NetworkError} (as a rejection) an election address can't be listened on
   */
  start(): Promise<void> {
    return this.connections.listen();
  }

  /** The logical clock: the number of the round. */
  get logicalClock(): bigint {
    return this.attempt?.round.electionEpoch ?? this.electionEpoch;
  }

  /** What is being thought at present; null when nobody is looked for. */
  get round(): ElectionRound | null {
    return this.attempt?.round ?? null;
  }

  /**
   * Looks for a leader, or becomes it. The peer has to be looking; it is told of the end by `elected`, before the promise
   * is settled.
   * @returns the vote that won; null when the election was shut down
   */
  lookForLeader(): Promise<Vote | null> {
    invariant('one-search-for-a-leader-at-a-time', this.attempt === null);
    if (this.isShutDown) return Promise.resolve(null);
    return new Promise((resolve) => {
      // A peer can name any round, the last one too.
      const round = this.createRound(this.elector(), BigInt.asIntN(64, this.electionEpoch + 1n));
      const { minNotificationIntervalMs } = this.options;
      this.attempt = {
        round,
        settle: resolve,
        timer: null,
        timeoutMs: minNotificationIntervalMs,
        respondedVoters: new Set(),
        reconnectTimer: null,
      };
      this.scheduleReconnect(this.attempt);
      this.world.log.info(
        `looking for a leader, round ${round.electionEpoch}: voting for ${formatCandidate(round.proposal)}`,
      );
      this.onEvent('begins', round.vote);
      this.sendNotifications(round);
      this.scheduleTimeout(this.attempt);
    });
  }

  /** Ends everything, the connections too. A search that is under way gives null. */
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

  // -------------------------------------------------------------------------- what the connections ask for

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

  /** For tests, which put something else in its place. */
  protected createRound(elector: Elector, electionEpoch: bigint): ElectionRound {
    return new ElectionRound(elector, electionEpoch);
  }

  private onNotification(attempt: ElectionAttempt, sender: ServerId, vote: Vote): void {
    const { round } = attempt;
    if (this.isVoter(sender)) attempt.respondedVoters.add(sender);
    if (vote.state === 'looking' && vote.leader === NO_CANDIDATE.leader && this.isJoining(sender)) {
      // Its word counts for nothing until it takes over a vote, and it listens to none of an earlier round.
      attempt.timeoutMs = this.options.minNotificationIntervalMs;
      if (vote.electionEpoch > round.electionEpoch) this.startRound(attempt, vote.electionEpoch);
    } else if (vote.state === 'looking') {
      if (vote.zxid === UNKNOWN_ZXID || this.peer.lastLoggedZxid() === UNKNOWN_ZXID) return;
      const { electionEpoch } = round;
      const hadVote = round.votes.get(sender)?.state === 'looking';
      const isChanged = round.onLookingNotification(sender, vote);
      const hasVote = round.votes.get(sender)?.state === 'looking';
      // Who is new here may not know what all others have said to each other long ago.
      if (isChanged || (hasVote && !hadVote)) attempt.timeoutMs = this.options.minNotificationIntervalMs;
      if (isChanged) {
        this.onEvent(round.electionEpoch > electionEpoch ? 'leaves a round behind' : 'changes its vote', round.vote);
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
        this.onEvent('joins', elected);
        this.finishElection(attempt, elected);
        return;
      }
    }
    // What comes from others is no sign that voters can be heard.
    if (this.isVoter(sender)) this.scheduleTimeout(attempt);
  }

  /**
   * Whether the sender had a leader when it was told of this server's vote: it has answered, and not listened. Who has just
   * lost this very server may go without it: perhaps it can't lead.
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
   * A configuration was proposed to this server, and a quorum of the one in force follows a leader that does not know of it. So
   * it was never agreed to, and nobody has to wait for its servers. Should that leader be an old one, its epoch is refused.
   */
  private leaderOfCommittedConfig(round: ElectionRound, vote: Vote): Vote | null {
    if (this.verifiers.length === 1) return null;
    const followers = [...round.outOfElection].filter(([, peerVote]) => sameVote(peerVote, vote)).map(([id]) => id);
    if (!this.peer.verifier.containsQuorum(new Set(followers)) || !round.checkLeader(round.outOfElection, vote))
      return null;
    round.electionEpoch = vote.electionEpoch;
    return vote;
  }

  /** Waits for the end of the election, or else for the end of silence. */
  private scheduleTimeout(attempt: ElectionAttempt): void {
    const { clock } = this.world;
    attempt.timer?.cancel();
    const remainingMs = attempt.round.remainingWaitMs(clock.monotonicMs());
    if (remainingMs === 0) {
      this.onEvent('elects', attempt.round.vote);
      this.finishElection(attempt, attempt.round.vote);
    } else if (remainingMs !== null) {
      attempt.timer = clock.schedule(remainingMs, () => this.scheduleTimeout(attempt));
    } else {
      attempt.timer = clock.schedule(attempt.timeoutMs, () => this.onNotificationTimeout(attempt));
    }
  }

  /** Nothing was heard for a while. What was said may be lost, or there was nobody there. */
  private onNotificationTimeout(attempt: ElectionAttempt): void {
    if (this.isMostUpToDateJoiner(attempt.round)) {
      const { id: leader } = this.peer;
      const initialVote = { leader, zxid: this.peer.lastLoggedZxid(), peerEpoch: this.peer.currentEpoch() };
      this.startRound(attempt, attempt.round.electionEpoch + 1n, { ...this.elector(), initialVote });
    } else if (this.shouldWithdrawCandidacy(attempt)) this.startRound(attempt, attempt.round.electionEpoch + 1n);
    else this.resendNotifications(attempt.round);
    attempt.timeoutMs = Math.min(2 * attempt.timeoutMs, this.options.maxNotificationIntervalMs);
    this.world.log.info(`no leader yet; asking again after ${attempt.timeoutMs} ms of silence`);
    this.scheduleTimeout(attempt);
  }

  /**
   * A voter that has not been heard in this search gets a new connection: the old one may end at a proxy that forwards nothing,
   * or wait for a TCP retransmission long after a partition has healed.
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

  /** For tests, as `createRound`. */
  protected resendNotifications(round: ElectionRound): void {
    if (this.connections.haveDelivered()) {
      this.onEvent('says it again', round.vote);
      this.sendNotifications(round);
    } else {
      this.connections.connectAll();
    }
  }

  /**
   * Whether this server has a vote only in a configuration that is proposed, and has heard from others, none of whom knows as
   * much. So it is when a leader is lost in the middle of a change. What this server knows may be agreed to: then nobody but
   * one like it can lead, and it stands in a round of its own.
   */
  private isMostUpToDateJoiner({ proposal, votes }: ElectionRound): boolean {
    const { id, role } = this.peer;
    const isProposed = role === 'participant' && proposal.leader === NO_CANDIDATE.leader && this.isVoter(id);
    return isProposed && [...votes.keys()].some((sender) => sender !== id);
  }

  /** A voter that has not heard of the change can't vote for who joins by it. Another may have come that knows as much. */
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
    // What others have said of the leader may have come in an older form; this server speaks for itself.
    const elected = { ...vote, state: this.stateForLeader(vote.leader), version: NOTIFICATION_VERSION };
    this.world.log.info(`${elected.state}: round ${vote.electionEpoch} was won by ${formatCandidate(vote)}`);
    peer.elected(elected);
    attempt.settle(elected);
  }

  private stateForLeader(leader: ServerId): PeerState {
    if (leader === this.peer.id) return 'leading';
    return this.peer.role === 'participant' ? 'following' : 'observing';
  }

  /** A participant votes for itself. An observer has no candidate: any other one is better. */
  private elector(): Elector {
    const { peer, verifiers } = this;
    const { id } = peer;
    const leader = peer.verifier.votingMembers.has(id) ? id : NO_CANDIDATE.leader;
    if (peer.role === 'observer') return { id, verifiers, initialVote: { ...NO_CANDIDATE, leader } };
    return { id, verifiers, initialVote: { leader, zxid: peer.lastLoggedZxid(), peerEpoch: peer.currentEpoch() } };
  }

  private onEvent(event: ElectionEvent, vote: Vote): void {
    this.options.onEvent(event, vote, this.peer.id);
  }

  // ------------------------------------------------------------------------------------------- messages

  private sendNotifications(round: ElectionRound): void {
    for (const voter of this.otherVoters) this.sendNotification(voter, round.vote);
  }

  /**
   * The word of a server without a vote counts for nobody. It only answers, while it has a leader, one that goes by an older
   * configuration: all whom that one takes for voters may have lost their votes.
   */
  private reply(sender: ServerId, received: Vote, config: string | null): void {
    const { peer } = this;
    const ownVote = this.attempt?.round.vote ?? peer.currentVote;
    const hasNewerConfig = this.attempt === null && config !== null && configVersionOf(config) < peer.verifier.version;
    if (ownVote === null || !(this.isVoter(peer.id) || hasNewerConfig)) return;
    if (!this.shouldReply(ownVote, received, this.isVoter(sender))) return;
    if (ownVote.state === 'leading') peer.onPeerLooking?.(sender);
    this.options.onEvent('answers', ownVote, sender);
    this.sendNotification(sender, ownVote);
  }

  /** For tests, as `createRound`. */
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
      this.world.log.warn(`a notification of server ${sender} is dropped`, error);
      return null;
    }
  }

  // -------------------------------------------------------------------------------------- configurations

  /** Those that have a say: the one in force, and a newer one that was proposed. */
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

  /** Whether a server has a vote only in the configuration that is proposed. */
  private isJoining(id: ServerId): boolean {
    return this.isVoter(id) && !this.peer.verifier.votingMembers.has(id);
  }

  /** A server that was away while the ensemble was changed can't elect with the others before it knows of the change. */
  private checkConfigVersion(config: string): void {
    if (this.attempt === null) return;
    if (configVersionOf(config) > this.peer.verifier.version) this.peer.processNewerConfig?.(config);
  }
}

/** From `lookForLeader` to its end. */
interface ElectionAttempt {
  round: ElectionRound;
  readonly settle: (vote: Vote | null) => void;
  timer: Timer | null;
  /** How long nothing has to be heard before something is said again. */
  timeoutMs: number;
  /** The voters from which a notification has arrived. */
  readonly respondedVoters: Set<ServerId>;
  reconnectTimer: Timer | null;
}
