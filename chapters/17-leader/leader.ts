/**
 * The leader role. An elected server takes a quorum through Zab's three phases:
 *
 *     discovery         agree on a new epoch, and check that no member of the quorum has a more recent history
 *     synchronization   wait until the quorum has persisted the leader's history
 *     broadcast         serve clients, and replicate their writes for as long as a quorum follows
 *
 * Each phase is a type, and the method that completes one phase returns the next. In the first two, the leader takes
 * its own steps and waits for a quorum, while one `LearnerHandler` per connection exchanges the packets. A
 * *learner* is a follower or an observer.
 *
 * A server runs the subclass `ExtendedLeader`, which adds what an operator can ask for, such as a new membership.
 *
 * @apache server.quorum.Leader
 */
import type { Listener, Timer } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { enforceInitLimit } from '#17-leader/health/init-limit-deadline.js';
import { LeaderBroadcast } from '#17-leader/leader-broadcast.js';
import type { DiscoveryResult, HandshakeChannel, LearnerMaster, LearnerProgress } from '#17-leader/learner-handler.js';
import { LearnerRegistry } from '#17-leader/learner-registry.js';
import { Leadership, LeadershipEndedError } from '#17-leader/lifecycle/leadership.js';
import { listenOrBackOff } from '#17-leader/lifecycle/learner-cnx-acceptor.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { NewEpoch, type StateSummary } from '#29-zab/new-epoch.js';
import { deferred } from '#runtime/deferred.js';

type LeaderState = { readonly phase: 'election' } | Discovery | Synchronization | LeaderBroadcast;

export interface Discovery {
  readonly phase: 'discovery';
  /** Resolves once a quorum has connected. */
  readonly proposedEpoch: Promise<bigint>;
  /** The history with which the leader was elected. */
  readonly stateSummary: StateSummary;
  /** Makes the leader step down unless it reaches the broadcast phase within `initLimit`. */
  readonly deadline: Timer;
}

export interface Synchronization {
  readonly phase: 'synchronization';
  /** A quorum has promised to reject all earlier epochs. */
  readonly epoch: bigint;
  readonly deadline: Timer;
}

export class Leader implements Role, LearnerMaster {
  readonly member: EnsembleMember;
  readonly newEpoch: NewEpoch;
  readonly broadcastStarted = deferred<LeaderBroadcast>();
  protected state: LeaderState = { phase: 'election' };
  /** Ends when this server stops, fails or steps down, which can happen in any phase. */
  protected readonly leadership: Leadership;
  /** Runs a `LearnerHandler` for each connection, and keeps the progress of each learner. */
  private readonly learners: LearnerRegistry;

  constructor(member: EnsembleMember) {
    this.member = member;
    this.newEpoch = new NewEpoch(member);
    this.leadership = new Leadership(member);
    this.learners = new LearnerRegistry(this, {
      acceptsFollowers: true,
      onDisconnect: (learner) => this.removeLearner(learner),
      onFailure: (error) => this.leadership.fail(error),
    });
  }

  /** @param acceptedEpoch the highest epoch that this server has promised to join (chapter 29, epochs.ts) */
  async run(acceptedEpoch: bigint = this.member.epochs.accepted): Promise<void> {
    const { member, leadership, learners } = this;
    // The leader is the first server to report its accepted epoch.
    const proposedEpoch = this.newEpoch.getEpochToPropose(member.id, acceptedEpoch);
    // A failure is reported when `discover` awaits the epoch.
    proposedEpoch.catch(() => {});
    const listeners = await listenOrBackOff(member, leadership, (connection) => learners.accept(connection));
    try {
      await this.lead(proposedEpoch);
    } catch (error) {
      if (!(error instanceof LeadershipEndedError)) throw error;
    } finally {
      await this.shutdown(listeners);
    }
  }

  stop(): void {
    this.leadership.end();
  }

  // --------------------------------------------------------------------------------------------- the three phases

  private async lead(proposedEpoch: Promise<bigint>): Promise<void> {
    const deadline = enforceInitLimit(this.member, this.learners, this.leadership);
    const stateSummary = { epoch: this.member.epochs.current, zxid: this.member.database.lastAppendedZxid };
    this.state = { phase: 'discovery', proposedEpoch, stateSummary, deadline };
    this.state = await this.discover(this.state);
    this.state = await this.synchronize(this.state);
    await this.broadcast(this.state);
  }

  /** Completes once a quorum has accepted the new epoch. `NewEpoch` compares their histories with the leader's. */
  protected async discover({ proposedEpoch, stateSummary, deadline }: Discovery): Promise<Synchronization> {
    const { member, leadership } = this;
    const epoch = await leadership.unlessEnded(proposedEpoch);
    await leadership.unlessEnded(this.newEpoch.waitForEpochAck(member.id, stateSummary));
    return { phase: 'synchronization', epoch, deadline };
  }

  /** Completes once a quorum has acknowledged NEWLEADER, the packet that ends the leader's history, which commits it. */
  private async synchronize({ epoch, deadline }: Synchronization): Promise<LeaderBroadcast> {
    const { member, leadership } = this;
    await leadership.unlessEnded(this.newEpoch.waitForNewLeaderAck(member.id));
    // Zab needs no snapshot here, but a new leader takes one. Zoowalk only: it waits until its history is committed,
    // because transactions that are in a snapshot can no longer be discarded.
    await leadership.unlessEnded(member.database.snapshotter.takeIfChanged());
    deadline.cancel();
    return this.createBroadcast(epoch);
  }

  protected createBroadcast(epoch: bigint): LeaderBroadcast {
    return new LeaderBroadcast(this.member, epoch, this.learners, this.leadership);
  }

  /** Lasts until the leadership ends. */
  private broadcast(broadcast: LeaderBroadcast): Promise<void> {
    broadcast.start();
    this.broadcastStarted.resolve(broadcast);
    return this.leadership.ended;
  }

  private async shutdown(listeners: readonly Listener[]): Promise<void> {
    const { state } = this;
    this.leadership.end();
    if (state.phase === 'broadcast') state.stop();
    else if (state.phase !== 'election') state.deadline.cancel();
    this.learners.close('has lost its leader');
    await Promise.all(listeners.map((listener) => listener.close()));
    await this.keepLoggedProposals();
  }

  /**
   * Logged proposals are part of this server's history, and the next leader decides whether they survive. They are applied
   * although they are not committed, as a restart would replay them, because this server has stopped serving its clients.
   */
  protected async keepLoggedProposals(): Promise<void> {
    const { state } = this;
    const { database, epochs } = this.member;
    await database.applyUncommitted(state.phase === 'broadcast' ? state.server.proposals.outstandingProposals : []);
    epochs.advanceToZxid(database.lastAppendedZxid);
  }

  // ------------------------------------------------------------- the steps of a learner, which may join in any phase

  negotiateEpoch(channel: HandshakeChannel, id: ServerId, acceptedEpoch: bigint): Promise<DiscoveryResult> {
    return this.newEpoch.negotiateEpoch(channel, id, acceptedEpoch);
  }

  startForwarding(learner: LearnerProgress): void {
    this.learners.startForwarding(learner);
    if (this.state.phase === 'broadcast') this.state.addLearner(learner);
  }

  async waitForBroadcast(learner: LearnerProgress): Promise<LeaderBroadcast> {
    await this.newEpoch.waitForNewLeaderAck(learner.id);
    const broadcast = await this.broadcastStarted.promise;
    broadcast.onSynchronized(learner);
    return broadcast;
  }

  get outstandingBytes(): number {
    return this.state.phase === 'broadcast' ? this.state.server.backlog.outstandingBytes : 0;
  }

  private removeLearner(learner: LearnerProgress): void {
    if (this.state.phase === 'broadcast') this.state.removeLearner(learner);
  }
}
