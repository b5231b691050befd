/**
 * To lead: waits for a quorum, begins an epoch with it, then serves as long as a quorum follows.
 *
 * A leader that loses its quorum steps down by itself, without being told: the others can't reach it, and may have another
 * one by now.
 *
 * @apache server.quorum.Leader
 */
import type { Listener, Timer } from '#00-introduction/world.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { AckQuorumCheck } from '#17-leader/health/ack-quorum-check.js';
import { LeaderZooKeeperServer, type Proposal } from '#17-leader/leader-zookeeper-server.js';
import { listenForLearners } from '#17-leader/learner-cnx-acceptor.js';
import type { LearnerHandler, LearnerMaster } from '#17-leader/learner-handler.js';
import { type LearnerLink, LearnerPacketProcessor } from '#17-leader/learner-packet-processor.js';
import { LearnerRegistry } from '#17-leader/learner-registry.js';
import { PING_ROUNDS_PER_TICK, PingRounds } from '#17-leader/ping-rounds.js';
import { lastUsedEpoch, versionInitialConfiguration } from '#17-leader/reconfig/reconfig-coordinator.js';
import { CONNECT_RETRY_WINDOW_MS } from '#18-follower/leader-connector.js';
import { hasSameQuorumAddresses } from '#25-production-ensemble/membership.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { NewEpoch } from '#29-zab/new-epoch.js';
import { encodePacket, PacketType } from '#29-zab/quorum-packets.js';

/** What exists only while the leader serves clients. */
interface BroadcastState {
  readonly server: LeaderZooKeeperServer;
  readonly packetProcessor: LearnerPacketProcessor;
  readonly pingRounds: PingRounds;
}

export class Leader implements Role, LearnerMaster {
  readonly member: EnsembleMember;
  readonly newEpoch: NewEpoch;
  /** Settles when the leader serves clients. */
  readonly serving: Promise<void>;
  readonly restored: Promise<void> | null;
  private readonly stopped: Promise<void>;
  private readonly learners: LearnerRegistry;
  private readonly ackQuorumCheck: AckQuorumCheck;
  /** By which it listens for them. */
  private readonly initialConfiguration: QuorumVerifier;
  private broadcast: BroadcastState | null = null;
  private isStopped = false;
  private timer: Timer | null = null;
  private resolveRestored!: () => void;
  private resolveServing!: () => void;
  private shutdown!: () => void;
  private fail!: (error: unknown) => void;

  constructor(member: EnsembleMember) {
    this.member = member;
    this.initialConfiguration = member.membership.committed;
    this.newEpoch = new NewEpoch(member);
    this.ackQuorumCheck = new AckQuorumCheck(member);
    this.learners = new LearnerRegistry(this, {
      onDisconnect: (id) => {
        this.broadcast?.server.removeLearner(id);
        this.broadcast?.pingRounds.removeLearner(id);
      },
      onFailure: (error) => this.fail(error),
    });
    this.serving = new Promise((resolve) => {
      this.resolveServing = resolve;
    });
    this.restored =
      member.restore &&
      new Promise((resolve) => {
        this.resolveRestored = resolve;
      });
    this.stopped = new Promise((resolve, reject) => {
      this.shutdown = resolve;
      this.fail = reject;
    });
    // It may fail when nobody waits for it any more.
    this.stopped.catch(() => {});
  }

  // --------------------------------------------------------------------------------------- life cycle

  async run(): Promise<void> {
    const { member } = this;
    // A configuration that was learned during the election must be durable before this server begins an epoch under it.
    if (member.configurationStore.pending) await member.configurationStore.pending;
    // Before others can come: they alone may be a quorum, and would decide on an epoch that is too early.
    const proposedEpoch = this.newEpoch.getEpochToPropose(member.id, lastUsedEpoch(member));
    proposedEpoch.catch(() => {});
    const listeners = await this.listen();
    try {
      await Promise.race([this.stopped, this.lead(proposedEpoch)]);
      await this.stopped;
    } finally {
      this.isStopped = true;
      this.timer?.cancel();
      this.broadcast?.server.stop();
      this.learners.close('is not led from here any more');
      await Promise.all(listeners.map((listener) => listener.close()));
      if (member.restore) await member.restore.abort('This server has ceased to lead');
      await member.database.applyUncommitted(this.outstandingProposals);
      member.epochs.advanceToZxid(member.database.lastLoggedZxid);
    }
  }

  stop(): void {
    this.shutdown();
  }

  /** @throws {NetworkError} (as a rejection) */
  private async listen(): Promise<Listener[]> {
    try {
      return await listenForLearners(this.member, (connection) => this.learners.accept(connection));
    } catch (error) {
      // As a candidate, this server would win the next election too. It sits out until its followers have held one.
      const timer = this.member.world.clock.schedule(2 * CONNECT_RETRY_WINDOW_MS, () => this.shutdown());
      await this.stopped.finally(() => timer.cancel());
      throw error;
    }
  }

  private stepDown(reason: string): void {
    if (this.isStopped) return;
    this.isStopped = true;
    this.member.world.log.warn(`no longer leading: ${reason}`);
    this.shutdown();
  }

  /**
   * @param proposedEpoch gives the new epoch
   * @throws {DiskError} (as a rejection)
   */
  private async lead(proposedEpoch: Promise<bigint>): Promise<void> {
    const { member, newEpoch } = this;
    const { clock, log } = member.world;
    this.enforceInitLimit(clock.monotonicMs());
    const stateSummary = { epoch: member.epochs.current, zxid: member.database.lastLoggedZxid };
    const epoch = await proposedEpoch;
    versionInitialConfiguration(member, epoch);
    if (member.configurationStore.pending) {
      await member.configurationStore.pending;
      if (this.isStopped) return;
    }
    await newEpoch.waitForEpochAck(member.id, stateSummary);
    if (member.restore && !this.isStopped) {
      await member.restore.install(member.database, epoch);
      if (this.isStopped) return;
      this.resolveRestored();
    }
    await newEpoch.waitForNewLeaderAck(member.id);
    if (this.isStopped) return;
    member.restore?.commit();
    this.timer?.cancel();
    // What an earlier leader had proposed: a quorum of it knows now, and one of the configuration before it.
    const { proposed } = member.membership;
    if (member.quorumConfig.reconfigEnabled && proposed !== null) member.membership.activate(proposed);
    const pingRounds = new PingRounds(member.serverConfig.tickTimeMs, clock.monotonicMs());
    const server = new LeaderZooKeeperServer({
      member,
      epoch,
      learners: this.learners,
      expiryHorizonMs: (nowMs) => pingRounds.expiryHorizonMs(nowMs, this.learners.syncedIds),
      stepDown: (reason) => this.stepDown(reason),
      onFailure: (error) => this.fail(error),
    });
    this.broadcast = { server, packetProcessor: new LearnerPacketProcessor(server, member), pingRounds };
    member.onEpochEstablished(epoch);
    server.zkServer.start();
    log.info(`serving clients as the leader, in epoch ${epoch}`);
    this.resolveServing();
    this.checkQuorum();
  }

  /** Steps down when no quorum has formed within `initLimit`. The time starts over while a follower is receiving data. */
  private enforceInitLimit(sinceMs: number): void {
    const { world, quorumConfig, serverConfig } = this.member;
    const remainingMs = sinceMs + quorumConfig.initLimitTicks * serverConfig.tickTimeMs - world.clock.monotonicMs();
    this.timer = world.clock.schedule(Math.max(0, remainingMs), () => {
      const { lastFollowerTransferMs } = this.learners;
      if (lastFollowerTransferMs > sinceMs) this.enforceInitLimit(lastFollowerTransferMs);
      else this.stepDown(`no quorum has followed within ${quorumConfig.initLimitTicks} ticks`);
    });
  }

  private get outstandingProposals(): readonly Proposal[] {
    return this.broadcast?.server.proposals.outstandingProposals ?? [];
  }

  /** Each half tick says that this server lives, and looks whether enough others do. */
  private checkQuorum(): void {
    const { id, world, serverConfig, verifier, membership } = this.member;
    if (this.isStopped || this.broadcast === null) return;
    this.learners.disconnectLaggingFollowers(this.broadcast.server.lastProposedZxid);
    this.broadcast.pingRounds.startRound(world.clock.monotonicMs());
    this.learners.ping(encodePacket(PacketType.ping, this.broadcast.server.proposals.pingZxid));
    const syncedIds = new Set([id, ...this.learners.syncedIds]);
    const { committed } = membership;
    if (committed instanceof QuorumOracleMaj) {
      committed.onFollowerCountChange(syncedIds.size - 1);
      // What waits for a follower that is gone needs no word of it, if the oracle says so.
      this.broadcast.server.proposals.processAck(id, NO_ZXID);
    }
    const blockedReason = this.ackQuorumCheck.check(syncedIds, this.learners.syncedFollowerIds);
    // Nobody else can take over, and nobody's leaving would end its time.
    if (
      committed.votingMembers.size === 1 &&
      committed.votingMembers.has(id) &&
      !hasSameQuorumAddresses(id, this.initialConfiguration, committed)
    ) {
      this.stepDown('it has another address now');
    } else if (blockedReason !== null) {
      this.stepDown(blockedReason);
    } else if (verifier.containsQuorum(syncedIds)) {
      this.timer = world.clock.schedule(serverConfig.tickTimeMs / PING_ROUNDS_PER_TICK, () => this.checkQuorum());
    } else this.stepDown(`only the servers ${[...syncedIds].join(', ')} are left, which are no quorum`);
  }

  // ---------------------------------------------------------------------------------------- learners

  registerLearner(learner: LearnerHandler, id: ServerId | null): ServerId {
    return this.learners.register(learner, id);
  }

  startForwarding(learner: LearnerHandler): void {
    this.learners.startForwarding(learner);
    if (learner.isFollower)
      this.broadcast?.server.proposals.sendOutstandingProposals((packet) => learner.channel.send(packet));
  }

  processPacket(learner: LearnerLink, packet: QuorumPacket): void {
    this.broadcast?.packetProcessor.processPacket(learner, packet);
    if (packet.type === PacketType.ping) this.broadcast?.pingRounds.onPingReply(learner.id);
  }

  batchDone(): void {
    if (this.broadcast === null) return;
    this.broadcast.server.zkServer.onBatchDone();
    // Stepping down helps only if the followers can go on without this server's disk.
    const stallReason = this.broadcast.server.logStallReason;
    if (stallReason !== null && this.member.verifier.containsQuorum(this.learners.syncedFollowerIds))
      this.stepDown(stallReason);
  }

  get outstandingBytes(): number {
    return this.broadcast?.server.outstandingBytes ?? 0;
  }
}
