/**
 * The leader role. An elected server takes a quorum through Zab's three phases:
 *
 *     discovery         agree on a new epoch, and check that no member of the quorum has a more recent history
 *     synchronization   wait until the quorum has persisted the leader's history
 *     broadcast         serve clients, and replicate their writes for as long as a quorum follows
 *
 * This file is the leader's own part. One `LearnerHandler` per connection exchanges the packets of the first two phases,
 * and `LeaderZooKeeperServer` processes the requests of the third.
 *
 * A leader that loses its quorum steps down on its own: the others cannot reach it, and may already have a new leader.
 *
 * @apache server.quorum.Leader
 */
import { invariant } from '#00-introduction/invariant.js';
import type { Listener, Timer } from '#00-introduction/world.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { AckQuorumCheck } from '#17-leader/health/ack-quorum-check.js';
import { LearnerThrottle } from '#17-leader/health/learner-throttle.js';
import { LeaderZooKeeperServer } from '#17-leader/leader-zookeeper-server.js';
import { listenForLearners } from '#17-leader/learner-cnx-acceptor.js';
import type { LearnerHandler, LearnerLink, LearnerMaster } from '#17-leader/learner-handler.js';
import { LearnerRegistry } from '#17-leader/learner-registry.js';
import { PING_ROUNDS_PER_TICK, PingRounds } from '#17-leader/ping-rounds.js';
import { lastUsedEpoch, versionInitialConfiguration } from '#17-leader/reconfig/reconfig-coordinator.js';
import { CONNECT_RETRY_WINDOW_MS } from '#18-follower/leader-connector.js';
import { hasSameQuorumAddresses } from '#25-production-ensemble/membership.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { NewEpoch } from '#29-zab/new-epoch.js';
import { decodeSessions, encodePacket, encodeRevalidateResult, unexpectedPacket } from '#29-zab/packet-codec.js';
import {
  type AckEpochPacket,
  type LearnerInfoPacket,
  type LearnerPacket,
  PacketType,
  type ZabPhase,
} from '#29-zab/quorum-packets.js';

/** The state that is created for the broadcast phase. */
interface BroadcastState {
  readonly server: LeaderZooKeeperServer;
  readonly pingRounds: PingRounds;
}

export class Leader implements Role, LearnerMaster {
  readonly member: EnsembleMember;
  readonly newEpoch: NewEpoch;
  /** Resolves when the broadcast phase starts. */
  readonly serving: Promise<void>;
  readonly restored: Promise<void> | null;
  readonly throttle: LearnerThrottle;
  /** Only ever advances. The role can end in any phase. */
  private phase: ZabPhase | 'ended' = 'discovery';
  /** Null before the broadcast phase. */
  private broadcast: BroadcastState | null = null;
  /** Resolves when the leader stops or steps down, and rejects when it fails. */
  private readonly ended: Promise<void>;
  private readonly learners: LearnerRegistry;
  private readonly ackQuorumCheck: AckQuorumCheck;
  /** The configuration that determined the addresses on which this leader listens. */
  private readonly initialConfiguration: QuorumVerifier;
  /** The `initLimit` deadline before the broadcast phase, and the next quorum check during it. */
  private timer: Timer | null = null;
  private resolveRestored!: () => void;
  private resolveServing!: () => void;
  private resolveEnded!: () => void;
  private fail!: (error: unknown) => void;

  constructor(member: EnsembleMember) {
    this.member = member;
    this.initialConfiguration = member.membership.committed;
    this.newEpoch = new NewEpoch(member);
    this.ackQuorumCheck = new AckQuorumCheck(member);
    this.throttle = new LearnerThrottle(member.world.clock, this);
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
    this.ended = new Promise((resolve, reject) => {
      this.resolveEnded = resolve;
      this.fail = reject;
    });
    // A failure may be reported while `run` is not awaiting this promise.
    this.ended.catch(() => {});
  }

  // --------------------------------------------------------------------------------------------------- life cycle

  async run(): Promise<void> {
    const { member } = this;
    // A configuration that was learned during the election must be durable before this server begins an epoch under it.
    if (member.configurationStore.pending) await member.configurationStore.pending;
    // The leader counts itself before it listens. Otherwise the learners alone could form a quorum and pick too low an epoch.
    const proposedEpoch = this.newEpoch.getEpochToPropose(member.id, lastUsedEpoch(member));
    proposedEpoch.catch(() => {});
    const listeners = await this.listen();
    try {
      await Promise.race([this.ended, this.lead(proposedEpoch)]);
      await this.ended;
    } finally {
      await this.shutdown(listeners);
    }
  }

  stop(): void {
    this.resolveEnded();
  }

  /** Resolves when the broadcast phase has started, or the role has ended before it. @throws {DiskError} (as a rejection) */
  private async lead(proposedEpoch: Promise<bigint>): Promise<void> {
    this.enforceInitLimit(this.member.world.clock.monotonicMs());
    const epoch = await this.discover(proposedEpoch);
    if (!this.advance('discovery', 'synchronization')) return;
    await this.synchronize(epoch);
    if (!this.advance('synchronization', 'broadcast')) return;
    this.startBroadcast(epoch);
  }

  /** @returns false if the role has ended in the meantime */
  private advance(from: ZabPhase, to: ZabPhase): boolean {
    if (this.phase === 'ended') return false;
    invariant('leader-phases-advance-in-order', this.phase === from);
    this.phase = to;
    return true;
  }

  private stepDown(reason: string): void {
    if (this.phase === 'ended') return;
    this.phase = 'ended';
    this.member.world.log.warn(`stopped leading: ${reason}`);
    this.resolveEnded();
  }

  /** The fault may be on this server's side, which the next election takes into account. */
  private stepDownWithoutQuorum(reason: string): void {
    this.member.onQuorumLost?.();
    this.stepDown(reason);
  }

  private async shutdown(listeners: readonly Listener[]): Promise<void> {
    const { database, epochs, restore } = this.member;
    this.phase = 'ended';
    this.timer?.cancel();
    this.broadcast?.server.stop();
    this.learners.close('has lost its leader');
    await Promise.all(listeners.map((listener) => listener.close()));
    if (restore) await restore.abort('This server is no longer the leader');
    // Logged proposals are part of this server's history, and the next leader decides whether they survive.
    await database.applyUncommitted(this.broadcast?.server.proposals.outstandingProposals ?? []);
    epochs.advanceToZxid(database.lastAppendedZxid);
  }

  // -------------------------------------------------------------------------------- discovery and synchronization

  /** @throws {NetworkError} (as a rejection) */
  private async listen(): Promise<Listener[]> {
    try {
      return await listenForLearners(this.member, (connection) => this.learners.accept(connection));
    } catch (error) {
      // As a candidate, this server would win the next election too. It sits out until its followers have held one.
      const timer = this.member.world.clock.schedule(2 * CONNECT_RETRY_WINDOW_MS, () => this.stop());
      await this.ended.finally(() => timer.cancel());
      throw error;
    }
  }

  /** @returns the new epoch, once a quorum has accepted it */
  private async discover(proposedEpoch: Promise<bigint>): Promise<bigint> {
    const { member } = this;
    const stateSummary = { epoch: member.epochs.current, zxid: member.database.lastAppendedZxid };
    const epoch = await proposedEpoch;
    versionInitialConfiguration(member, epoch);
    if (member.configurationStore.pending) await member.configurationStore.pending;
    if (this.phase !== 'ended') await this.newEpoch.waitForEpochAck(member.id, stateSummary);
    return epoch;
  }

  /** Resolves once a quorum has acknowledged NEWLEADER. */
  private async synchronize(epoch: bigint): Promise<void> {
    const { id, database, restore } = this.member;
    if (restore) {
      await restore.install(database, epoch);
      if (this.phase === 'ended') return;
      this.resolveRestored();
    }
    await this.newEpoch.waitForNewLeaderAck(id);
    // The history is committed now, so no later leader can truncate it.
    if (this.phase !== 'ended') await database.snapshotter.takeIfChanged();
  }

  /** Steps down when no quorum has formed within `initLimit`. The time starts over while a follower is receiving data. */
  private enforceInitLimit(sinceMs: number): void {
    const { world, quorumSettings, serverConfig } = this.member;
    const remainingMs = sinceMs + quorumSettings.initLimitTicks * serverConfig.tickTimeMs - world.clock.monotonicMs();
    this.timer = world.clock.schedule(Math.max(0, remainingMs), () => {
      const { lastFollowerTransferMs } = this.learners;
      if (lastFollowerTransferMs > sinceMs) this.enforceInitLimit(lastFollowerTransferMs);
      else
        this.stepDownWithoutQuorum(
          `no quorum has synchronized within initLimit (${quorumSettings.initLimitTicks} ticks)`,
        );
    });
  }

  registerLearner(learner: LearnerHandler, id: ServerId | null): ServerId | Promise<ServerId> {
    return this.learners.register(learner, id);
  }

  startForwarding(learner: LearnerHandler): void {
    this.learners.startForwarding(learner);
    if (!learner.isFollower) return;
    this.broadcast?.server.proposals.sendOutstandingProposals((packet) => learner.channel.send(packet));
  }

  // ---------------------------------------------------------------------------------------------------- broadcast

  private startBroadcast(epoch: bigint): void {
    const { member } = this;
    const { clock, log } = member.world;
    invariant('leader-broadcasts-in-its-current-epoch', member.epochs.current === epoch);
    member.restore?.commit();
    this.timer?.cancel();
    // A joint quorum has acknowledged NEWLEADER, which commits any reconfiguration that an earlier leader left pending.
    const { proposed } = member.membership;
    if (member.quorumSettings.reconfigEnabled && proposed !== null) member.membership.activate(proposed);
    const pingRounds = new PingRounds(member.serverConfig.tickTimeMs, clock.monotonicMs());
    const server = new LeaderZooKeeperServer({
      member,
      epoch,
      learners: this.learners,
      expiryHorizonMs: (nowMs) => pingRounds.expiryHorizonMs(nowMs, this.learners.syncedIds),
      onCommit: () => this.throttle.onCommit(),
      stepDown: (reason) => this.stepDown(reason),
      onFailure: (error) => this.fail(error),
    });
    this.broadcast = { server, pingRounds };
    member.onEpochEstablished(epoch);
    server.zkServer.start();
    log.info(`serving clients as the leader, in epoch ${epoch}`);
    this.resolveServing();
    this.checkQuorum(this.broadcast);
  }

  /**
   * Handles a packet from a learner.
   * @throws {ChannelError | ArchiveError} if the packet is malformed or belongs to an earlier phase
   * @apache server.quorum.LearnerHandler#run
   */
  processPacket(learner: LearnerLink, packet: LearnerPacket): void {
    invariant('leader-processes-packets-only-after-synchronization', this.broadcast !== null);
    const { server, pingRounds } = this.broadcast;
    switch (packet.type) {
      case PacketType.request:
        if (packet.opcode === OpCode.sync)
          server.readBarrier(() => learner.send(encodePacket({ type: PacketType.sync })));
        else server.submitLearnerRequest(learner.id, packet);
        return;
      case PacketType.ack:
        server.processAck(learner.id, packet.zxid);
        return;
      case PacketType.ping:
        server.touchSessions(decodeSessions(packet.sessions));
        server.proposals.onPingReply(learner.id, packet.zxid);
        pingRounds.onPingReply(learner.id);
        return;
      case PacketType.revalidate: {
        const isOpen = server.revalidateSession(learner.id, packet);
        const result = encodeRevalidateResult({ sessionId: packet.sessionId, isOpen });
        learner.send(encodePacket({ type: PacketType.revalidate, result }));
        return;
      }
      default:
        throw unexpectedPacket(packet satisfies LearnerInfoPacket | AckEpochPacket);
    }
  }

  onBatchDone(): void {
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

  get forwardedBytes(): number {
    return this.broadcast?.server.forwardedBytes ?? 0;
  }

  get isLogBehind(): boolean {
    return this.broadcast?.server.zkServer.limits.requestBudget.isLogBehind ?? false;
  }

  /** Runs twice per tick: pings the learners, and steps down unless a quorum of them is still connected. */
  private checkQuorum(broadcast: BroadcastState): void {
    if (this.phase !== 'broadcast') return;
    const { id, world, serverConfig, verifier, membership } = this.member;
    const { server, pingRounds } = broadcast;
    this.learners.disconnectLaggingFollowers(server.lastProposedZxid);
    pingRounds.startRound(world.clock.monotonicMs(), this.throttle.isThrottling);
    this.learners.ping(server.proposals.pingZxid);
    const syncedIds = new Set([id, ...this.learners.syncedIds]);
    if (membership.committed instanceof QuorumOracleMaj) {
      membership.committed.onFollowerCountChange(syncedIds.size - 1);
      // If the oracle agrees, proposals that were waiting for a lost follower can commit without it.
      server.proposals.processAck(id, NO_ZXID);
    }
    const blockedReason = this.ackQuorumCheck.check(syncedIds, this.learners.syncedFollowerIds);
    if (this.isSoleVoterAtNewAddress()) this.stepDown('its quorum address has changed');
    else if (blockedReason !== null) this.stepDown(blockedReason);
    else if (!verifier.containsQuorum(syncedIds)) {
      this.stepDownWithoutQuorum(`lost the quorum; the only synchronized servers are ${[...syncedIds].join(', ')}`);
    } else {
      const intervalMs = serverConfig.tickTimeMs / PING_ROUNDS_PER_TICK;
      this.timer = world.clock.schedule(intervalMs, () => this.checkQuorum(broadcast));
    }
  }

  /** The only voter never loses its quorum, so nothing else would make it listen on an address that a reconfig has given it. */
  private isSoleVoterAtNewAddress(): boolean {
    const { id, membership } = this.member;
    const { committed } = membership;
    const isSoleVoter = committed.votingMembers.size === 1 && committed.votingMembers.has(id);
    return isSoleVoter && !hasSameQuorumAddresses(id, this.initialConfiguration, committed);
  }
}
