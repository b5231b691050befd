/**
 * The leader role. An elected server takes a quorum through Zab's three phases:
 *
 *     discovery         agree on a new epoch, and check that no member of the quorum has a more recent history
 *     synchronization   wait until the quorum has persisted the leader's history
 *     broadcast         serve clients, and replicate their writes for as long as a quorum follows
 *
 * Each phase is a type, and the method that completes one phase returns the next. In the first two, the leader takes
 * its own steps and waits for a quorum, while one `LearnerHandler` per connection exchanges the packets.
 *
 * @apache server.quorum.Leader
 */
import type { Listener, Timer } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { enforceInitLimit } from '#17-leader/health/init-limit-deadline.js';
import { LaterEpochCheck } from '#17-leader/health/later-epoch-check.js';
import { LeaderBroadcast } from '#17-leader/leader-broadcast.js';
import type { DiscoveryResult, HandshakeChannel, LearnerMaster, LearnerProgress } from '#17-leader/learner-handler.js';
import { LearnerRegistry } from '#17-leader/learner-registry.js';
import { Leadership, LeadershipEndedError } from '#17-leader/lifecycle/leadership.js';
import { listenOrBackOff } from '#17-leader/lifecycle/learner-cnx-acceptor.js';
import { AdminChanges } from '#17-leader/reconfig/admin-changes.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { NewEpoch } from '#29-zab/new-epoch.js';
import { deferred } from '#runtime/deferred.js';

type LeaderState = { readonly phase: 'election' } | Discovery | Synchronization | LeaderBroadcast;

interface Discovery {
  readonly phase: 'discovery';
  /** Resolves once a quorum has connected. */
  readonly proposedEpoch: Promise<bigint>;
  /** Makes the leader step down unless it reaches the broadcast phase within `initLimit`. */
  readonly deadline: Timer;
}

interface Synchronization {
  readonly phase: 'synchronization';
  /** A quorum has promised to reject all earlier epochs. */
  readonly epoch: bigint;
  readonly deadline: Timer;
}

export class Leader implements Role, LearnerMaster {
  readonly member: EnsembleMember;
  readonly newEpoch: NewEpoch;
  readonly broadcastStarted = deferred<LeaderBroadcast>();
  private state: LeaderState = { phase: 'election' };
  /** Ends when this server stops, fails or steps down, which can happen in any phase. */
  private readonly leadership: Leadership;
  /** Runs a `LearnerHandler` for each connection, and keeps the progress of each learner. */
  private readonly learners: LearnerRegistry;
  /**
   * What an operator has asked for, if anything: a new membership, or in Zoowalk a backup to restore. It becomes
   * part of the leader's history, and so commits with NEWLEADER. By default, every call to it does nothing.
   */
  private readonly adminChanges: AdminChanges;
  /** Zoowalk only: steps down for a learner that has promised a later epoch, and so could never join this one. */
  private readonly laterEpoch: LaterEpochCheck;

  constructor(member: EnsembleMember) {
    this.member = member;
    this.newEpoch = new NewEpoch(member);
    this.leadership = new Leadership(member);
    this.learners = new LearnerRegistry(this, {
      acceptsFollowers: true,
      onDisconnect: (learner) => this.removeLearner(learner),
      onFailure: (error) => this.leadership.fail(error),
    });
    this.adminChanges = new AdminChanges(member);
    this.laterEpoch = new LaterEpochCheck(member, this.leadership);
  }

  async run(): Promise<void> {
    const { member, leadership, learners } = this;
    // The leader is the first server to report its accepted epoch, which a backup from a later epoch can raise.
    const acceptedEpoch = await this.adminChanges.raiseEpoch(member.epochs.accepted);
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
    this.state = { phase: 'discovery', proposedEpoch, deadline };
    this.state = await this.discover(this.state);
    this.state = await this.synchronize(this.state);
    await this.broadcast(this.state);
  }

  /** Completes once a quorum has accepted the new epoch. */
  private async discover({ proposedEpoch, deadline }: Discovery): Promise<Synchronization> {
    const { member, leadership } = this;
    const stateSummary = { epoch: member.epochs.current, zxid: member.database.lastAppendedZxid };
    const epoch = await leadership.unlessEnded(proposedEpoch);
    // A membership that may change needs a version, a zxid by which servers tell which one is newer. If it has none yet, it
    // gets the start of this epoch before NEWLEADER carries it. That changes no voter and no quorum.
    await leadership.unlessEnded(this.adminChanges.versionMembership(epoch));
    await leadership.unlessEnded(this.newEpoch.waitForEpochAck(member.id, stateSummary));
    return { phase: 'synchronization', epoch, deadline };
  }

  /** Completes once a quorum has acknowledged NEWLEADER, which commits the leader's whole history. */
  private async synchronize({ epoch, deadline }: Synchronization): Promise<LeaderBroadcast> {
    const { member, leadership } = this;
    await leadership.unlessEnded(this.adminChanges.installBackup(epoch));
    await leadership.unlessEnded(this.newEpoch.waitForNewLeaderAck(member.id));
    // Zab needs no snapshot here, but Apache's leader takes one. It cannot be truncated, so ours waits for the quorum.
    await leadership.unlessEnded(member.database.snapshotter.takeIfChanged());
    deadline.cancel();
    this.adminChanges.commit();
    return new LeaderBroadcast(member, epoch, this.learners, leadership);
  }

  /** Lasts until the leadership ends. */
  private broadcast(broadcast: LeaderBroadcast): Promise<void> {
    broadcast.start();
    this.broadcastStarted.resolve(broadcast);
    return this.leadership.ended;
  }

  private async shutdown(listeners: readonly Listener[]): Promise<void> {
    const { state } = this;
    const { database, epochs } = this.member;
    this.leadership.end();
    if (state.phase === 'broadcast') state.stop();
    else if (state.phase !== 'election') state.deadline.cancel();
    this.learners.close('has lost its leader');
    await Promise.all(listeners.map((listener) => listener.close()));
    await this.adminChanges.abort();
    // Logged proposals are part of this server's history, and the next leader decides whether they survive.
    await database.applyUncommitted(state.phase === 'broadcast' ? state.server.proposals.outstandingProposals : []);
    epochs.advanceToZxid(database.lastAppendedZxid);
    this.laterEpoch.persist();
  }

  // ------------------------------------------------------------- the steps of a learner, which may join in any phase

  async negotiateEpoch(channel: HandshakeChannel, id: ServerId, acceptedEpoch: bigint): Promise<DiscoveryResult> {
    if (this.state.phase === 'broadcast') this.laterEpoch.check(id, acceptedEpoch);
    const result = await this.newEpoch.negotiateEpoch(channel, id, acceptedEpoch);
    await this.adminChanges.backupInstalled;
    return result;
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
