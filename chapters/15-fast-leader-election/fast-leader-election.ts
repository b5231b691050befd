/**
 * Runs Fast Leader Election, which nominates the prospective leader that Zab's discovery phase starts from. This file
 * sends this server's vote, receives the votes of others, and handles timeouts. `ElectionRound` makes the decisions.
 *
 * The only message is the *notification*, which carries the sender's vote, state and configuration (its list of
 * servers). A server also replies while it is not looking, which is how a restarted server learns who the leader is.
 *
 * Invariants: only one election runs at a time; when it ends, the server enters its new state before any other server
 * is told.
 *
 * A server runs the subclass `ExtendedElection`, which adds special cases such as a changing membership or a lost disk.
 * Some short methods here exist so that it can override them.
 *
 * @apache quorum.FastLeaderElection
 */
import type { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import type { Address, Timer, World } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import {
  type Candidate,
  ElectionRound,
  type Elector,
  NOTIFICATION_VERSION,
  shouldReply,
} from '#15-fast-leader-election/election-round.js';
import {
  decodeNotification,
  encodeNotification,
  type Notification,
  NotificationError,
} from '#15-fast-leader-election/notification.js';
import type { ElectingPeer } from '#15-fast-leader-election/peer/electing-peer.js';
import {
  DEFAULT_ELECTION_OPTIONS,
  type FastLeaderElectionOptions,
} from '#15-fast-leader-election/peer/election-options.js';
import { Electorate } from '#15-fast-leader-election/peer/electorate.js';
import type { ElectionConnections, QuorumCnxPeer } from '#15-fast-leader-election/quorum-cnx-manager.js';
import { ElectionReporter } from '#15-fast-leader-election/reporting/election-reporter.js';

/** The state of one call to `lookForLeader`. */
export interface ElectionAttempt {
  round: ElectionRound;
  readonly resolve: (vote: Vote | null) => void;
  /** Ends the finalize wait or the notification timeout. */
  timer: Timer | null;
  /** The notification timeout: how long the voters may be silent before this server resends its vote. */
  timeoutMs: number;
}

export class FastLeaderElection implements QuorumCnxPeer {
  protected readonly world: Pick<World, 'clock' | 'log'>;
  /** This server. */
  readonly peer: ElectingPeer;
  readonly options: Required<FastLeaderElectionOptions>;
  /** Knows which servers vote. While the membership is changing, both the old and the new voters do. */
  readonly electorate: Electorate;
  /** One TCP connection to each server. Messages can be lost or duplicated. */
  readonly connections: ElectionConnections;
  /** Tells the log and the simulator what happens. It decides nothing. */
  private readonly reporter: ElectionReporter;
  /** The number of the round in which the last election ended. */
  private lastRound: bigint;
  /** Null unless this server is looking. */
  protected attempt: ElectionAttempt | null = null;
  protected isShutDown = false;

  /** @param connect creates the connections, which must deliver their messages to its argument */
  constructor(
    world: Pick<World, 'clock' | 'log'>,
    peer: ElectingPeer,
    connect: (election: QuorumCnxPeer) => ElectionConnections,
    options: FastLeaderElectionOptions = {},
  ) {
    this.world = world;
    this.peer = peer;
    this.options = { ...DEFAULT_ELECTION_OPTIONS, ...options };
    this.electorate = new Electorate(peer.id, peer.membership);
    this.connections = connect(this);
    this.reporter = new ElectionReporter(world.log, peer.id, this.options.onEvent);
    this.lastRound = this.options.lastRound;
  }

  /**
   * Starts accepting connections and replying to other servers.
   * @throws {NetworkError} (as a rejection) if an election address cannot be bound
   */
  start(): Promise<void> {
    return this.connections.listen();
  }

  /** Closes all connections. A `lookForLeader` in progress resolves to null. */
  shutdown(): void {
    if (this.isShutDown) return;
    this.isShutDown = true;
    this.connections.halt();
    this.endAttempt()?.resolve(null);
  }

  /** The current round number. */
  get logicalClock(): bigint {
    return this.round?.electionEpoch ?? this.lastRound;
  }

  /** The round in progress; null if this server is not looking. */
  get round(): ElectionRound | null {
    return this.attempt?.round ?? null;
  }

  // --------------------------------------------------------------------------------------------- looking

  /**
   * Runs an election, which this server may win. The peer must be looking. Its `elected` method is called before the
   * promise resolves.
   * @returns the winning vote, or null if the election was shut down
   */
  lookForLeader(): Promise<Vote | null> {
    invariant('one-election-at-a-time', this.attempt === null);
    if (this.isShutDown) return Promise.resolve(null);
    return new Promise((resolve) => {
      const round = this.newRound(this.logicalClock + 1n);
      this.attempt = { round, resolve, timer: null, timeoutMs: this.options.minNotificationIntervalMs };
      this.beginAttempt(this.attempt);
    });
  }

  protected beginAttempt(attempt: ElectionAttempt): void {
    const { round } = attempt;
    this.reporter.started(round.vote);
    this.sendNotifications(attempt);
    this.decideOrWait(attempt);
  }

  /** Handles a vote: adopts and broadcasts a better one, or joins a leader that a quorum already follows. */
  protected onNotification(attempt: ElectionAttempt, sender: ServerId, vote: Vote): void {
    const { round } = attempt;
    if (vote.state === 'looking') {
      this.countVote(attempt, sender, vote);
    } else if (vote.state === 'following' || vote.state === 'leading') {
      const winner = this.establishedLeader(round, sender, vote);
      if (winner !== null) {
        this.finishElection(round, winner, 'joined');
        return;
      }
    }
    // A notification from a non-voter does not show that any voter is reachable.
    if (this.electorate.isVoter(sender)) this.decideOrWait(attempt);
  }

  /** @returns whether this server has changed its own vote, and told the voters */
  protected countVote(attempt: ElectionAttempt, sender: ServerId, vote: Vote): boolean {
    const { round } = attempt;
    const previousVote = round.vote;
    if (!round.onLookingNotification(sender, vote)) return false;
    this.reporter.voteChanged(previousVote, round.vote);
    this.resetBackoff(attempt);
    this.sendNotifications(attempt);
    return true;
  }

  protected establishedLeader(round: ElectionRound, sender: ServerId, vote: Vote): Vote | null {
    return round.onEstablishedNotification(sender, vote);
  }

  /**
   * Ends the election once a quorum has agreed, and no better vote has arrived during the short finalize wait. Without a
   * quorum, waits for more notifications.
   */
  decideOrWait(attempt: ElectionAttempt): void {
    const { clock } = this.world;
    const { round } = attempt;
    attempt.timer?.cancel();
    const remainingMs = this.remainingWaitMs(round);
    if (remainingMs === null) {
      attempt.timer = clock.schedule(attempt.timeoutMs, () => this.onNotificationTimeout(attempt));
    } else if (remainingMs === 0) {
      this.finishElection(round, round.vote, 'elected');
    } else {
      attempt.timer = clock.schedule(remainingMs, () => this.decideOrWait(attempt));
    }
  }

  protected remainingWaitMs(round: ElectionRound): number | null {
    return round.remainingWaitMs(this.world.clock.monotonicMs());
  }

  /** No voter has sent anything for a while. Our notifications may have been lost, or the other servers may be down. */
  private onNotificationTimeout(attempt: ElectionAttempt): void {
    this.resendNotifications(attempt);
    attempt.timeoutMs = Math.min(2 * attempt.timeoutMs, this.options.maxNotificationIntervalMs);
    this.world.log.info(`no leader yet; next notification timeout is ${attempt.timeoutMs} ms`);
    this.decideOrWait(attempt);
  }

  resetBackoff(attempt: ElectionAttempt): void {
    attempt.timeoutMs = this.options.minNotificationIntervalMs;
  }

  protected finishElection(round: ElectionRound, winner: Vote, outcome: 'elected' | 'joined'): void {
    const state = this.stateForLeader(winner.leader);
    this.reporter.finished(outcome, winner, state);
    const attempt = this.endAttempt();
    this.lastRound = round.electionEpoch;
    // The vote may have come from another server, with that server's state and message format.
    const vote = { ...winner, state, version: NOTIFICATION_VERSION };
    this.peer.elected(vote);
    attempt?.resolve(vote);
  }

  private stateForLeader(leader: ServerId): PeerState {
    if (leader === this.peer.id) return 'leading';
    // A participant is a voter.
    return this.peer.role === 'participant' ? 'following' : 'observing';
  }

  // -------------------------------------------------------------------------------------------- messages

  /** Called by the connections with each message, in every state. */
  received(sender: ServerId, message: Buffer): void {
    const notification = this.decode(sender, message);
    if (notification !== null && !this.isShutDown) this.process(sender, notification);
  }

  protected process(sender: ServerId, notification: Notification): void {
    const { vote } = notification;
    if (this.attempt) this.onNotification(this.attempt, sender, vote);
    this.reply(sender, notification);
  }

  /** Tells a looking sender which server this one votes for or follows. */
  private reply(sender: ServerId, notification: Notification): void {
    const ownVote = this.voteToReplyWith(sender, notification);
    if (ownVote === null) return;
    this.reporter.replied(sender, ownVote);
    this.sendNotification(sender, ownVote);
  }

  /** Null if no reply is due. A server that is not a voter replies only if it has a newer configuration. */
  protected voteToReplyWith(sender: ServerId, { vote, config }: Notification): Vote | null {
    const { peer, electorate } = this;
    const ownVote = this.attempt?.round.vote ?? peer.currentVote;
    if (ownVote === null || !electorate.mayReply(ownVote.state, config)) return null;
    return this.shouldReply(ownVote, vote, electorate.isVoter(sender)) ? ownVote : null;
  }

  /** Overridden by tests that inject defects. */
  protected shouldReply(ownVote: Vote, received: Vote, isVoter: boolean): boolean {
    return shouldReply(ownVote, received, isVoter);
  }

  sendNotifications({ round }: ElectionAttempt, vote: Vote = round.vote): void {
    for (const voter of this.electorate.otherVoters) this.sendNotification(voter, vote);
  }

  /** Sends the vote again. If none of the last notifications could be sent, reconnects instead. */
  protected resendNotifications(attempt: ElectionAttempt): void {
    if (this.connections.haveDelivered()) {
      this.reporter.resent(attempt.round.vote);
      this.sendNotifications(attempt);
    } else {
      this.connections.connectAll();
    }
  }

  sendNotification(to: ServerId, vote: Vote): void {
    this.send(to, { vote, config: this.peer.membership.committed.toText() });
  }

  protected send(to: ServerId, notification: Notification & { readonly config: string }): void {
    this.connections.send(to, encodeNotification(notification));
  }

  private decode(sender: ServerId, message: Buffer): Notification | null {
    try {
      return decodeNotification(message);
    } catch (error) {
      if (!(error instanceof NotificationError)) throw error;
      this.world.log.warn(`dropping a malformed notification from server ${sender}`, error);
      return null;
    }
  }

  /** Tells the connections where to reach a server. */
  electionAddressesOf(id: ServerId): readonly Address[] {
    return this.electorate.electionAddressesOf(id);
  }

  // --------------------------------------------------------------------------------- rounds and attempts

  /** This server as a candidate, ranked by its persisted current epoch and then by the last zxid in its log. */
  get candidacy(): Candidate {
    return { leader: this.peer.id, zxid: this.peer.initialVoteZxid(), peerEpoch: this.peer.currentEpoch() };
  }

  /** By default, a voter starts by voting for itself, and any other server starts without a candidate. */
  newRound(electionEpoch: bigint, vote?: Candidate): ElectionRound {
    const { peer, electorate } = this;
    const initialVote = vote ?? electorate.initialVote(this.candidacy, peer.role);
    const elector = { id: peer.id, verifiers: electorate.verifiers, initialVote };
    // Wrap around, because a faulty server can have pushed the round to the maximum value.
    return this.createRound(elector, BigInt.asIntN(64, electionEpoch));
  }

  /** Overridden by tests that inject defects. */
  protected createRound(elector: Elector, electionEpoch: bigint): ElectionRound {
    return new ElectionRound(elector, electionEpoch);
  }

  protected endAttempt(): ElectionAttempt | null {
    const { attempt } = this;
    this.attempt = null;
    attempt?.timer?.cancel();
    return attempt;
  }
}
