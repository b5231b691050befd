/**
 * The leader in Zab's broadcast phase, which starts once a quorum has its history. Two events drive it: a packet from a
 * learner, and the timer that checks the quorum.
 *
 * A leader that loses its quorum steps down on its own: the others cannot reach it, and may already have a new leader.
 *
 * @apache server.quorum.Leader#lead, server.quorum.LearnerHandler#run
 */

import { invariant } from '#00-introduction/invariant.js';
import type { Timer } from '#00-introduction/world.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { LeaderHealth } from '#17-leader/health/leader-health.js';
import { LearnerThrottle } from '#17-leader/health/learner-throttle.js';
import { LeaderZooKeeperServer } from '#17-leader/leader-zookeeper-server.js';
import type { Broadcast, LearnerProgress } from '#17-leader/learner-handler.js';
import type { LearnerRegistry } from '#17-leader/learner-registry.js';
import { type LeaderTimeouts, leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import type { Leadership } from '#17-leader/lifecycle/leadership.js';
import { PingRounds } from '#17-leader/ping-rounds.js';
import { decodeSessions, encodePacket, unexpectedPacket } from '#29-zab/channel/packet-codec.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { type AckEpochPacket, type LearnerInfoPacket, type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';

export class LeaderBroadcast implements Broadcast {
  readonly phase = 'broadcast';
  /** Turns writes into proposals, and applies those that commit. */
  readonly server: LeaderZooKeeperServer;
  readonly learners: LearnerRegistry;
  private readonly member: EnsembleMember;
  private readonly epoch: bigint;
  private readonly leadership: Leadership;
  private readonly timeouts: LeaderTimeouts;
  /** Zoowalk only: holds back the learners' requests, but never their ACKs, while the leader is overloaded. */
  private readonly throttle: LearnerThrottle<LearnerProgress>;
  /**
   * Learners report their active sessions in reply to a PING. If the leader is late in pinging or reading, Zoowalk holds
   * back the time up to which it may expire sessions.
   */
  private readonly pingRounds: PingRounds;
  /** Handles the failures that leave a connection open, such as a hung disk, by dropping a follower or stepping down. */
  private readonly health: LeaderHealth;
  private quorumCheckTimer: Timer | null = null;

  constructor(member: EnsembleMember, epoch: bigint, learners: LearnerRegistry, leadership: Leadership) {
    invariant('leader-broadcasts-in-its-current-epoch', member.epochs.current === epoch);
    const { clock } = member.world;
    this.member = member;
    this.epoch = epoch;
    this.learners = learners;
    this.leadership = leadership;
    this.timeouts = leaderTimeouts(member);
    this.pingRounds = new PingRounds(this.timeouts, clock.monotonicMs());
    this.server = new LeaderZooKeeperServer({
      member,
      epoch,
      learners,
      leadership,
      expiryHorizonMs: (nowMs) => this.pingRounds.expiryHorizonMs(nowMs, learners.syncedIds),
      onCommit: () => this.throttle.onCommit(),
      onSessionMoving: ({ id, owner }) =>
        learners.notifyMove(this.server.proposals.pingZxid, id, (learner) => learner.id === owner),
    });
    this.throttle = new LearnerThrottle(clock, this.timeouts, this.server.backlog, this);
    this.health = new LeaderHealth(member, learners, this.server, leadership);
  }

  start(): void {
    // From here on, this server's replies to looking servers name the new epoch.
    this.member.onEpochEstablished(this.epoch);
    this.server.zkServer.start();
    this.member.world.log.info(`serving clients as the leader, in epoch ${this.epoch}`);
    this.checkQuorum();
  }

  stop(): void {
    this.quorumCheckTimer?.cancel();
    this.health.stop();
    this.server.stop();
  }

  /** A learner has just been sent everything that is committed. */
  addLearner({ isFollower, channel }: LearnerProgress): void {
    if (isFollower) this.server.proposals.sendOutstandingProposals((packet) => channel.send(packet));
  }

  /** A learner has acknowledged NEWLEADER, and is about to be sent UPTODATE. */
  onSynchronized(learner: LearnerProgress): void {
    this.health.onSynchronized(learner);
  }

  /** A learner's connection has ended, or is being replaced. */
  removeLearner(learner: LearnerProgress): void {
    this.throttle.remove(learner);
    this.server.removeLearner(learner.id);
    this.pingRounds.removeLearner(learner.id);
  }

  onPacket(learner: LearnerProgress, packet: LearnerPacket): void {
    if (!this.throttle.holdBack(learner, packet)) this.processPacket(learner, packet);
  }

  /** @throws {ChannelError | ArchiveError} if the packet is malformed or belongs to an earlier phase */
  processPacket(learner: LearnerProgress, packet: LearnerPacket): void {
    const { id, channel, phase } = learner;
    invariant('only-synchronized-learners-are-heard', phase === 'broadcast');
    const { server } = this;
    switch (packet.type) {
      case PacketType.request:
        if (packet.opcode !== OpCode.sync) server.submitLearnerRequest(id, packet);
        else server.readBarrier(() => channel.send(encodePacket({ type: PacketType.sync })));
        return;
      case PacketType.ack:
        this.health.onAck(learner, packet.zxid);
        server.processAck(id, packet.zxid);
        return;
      case PacketType.ping:
        server.sessions.touchSessions(decodeSessions(packet.sessions));
        server.proposals.onPingReply(id, packet.zxid);
        this.pingRounds.onPingReply(id);
        return;
      case PacketType.revalidate:
        server.sessions.revalidateSession(id, packet, (result) =>
          channel.send(encodePacket({ type: packet.type, result })),
        );
        return;
      default:
        throw unexpectedPacket(packet satisfies LearnerInfoPacket | AckEpochPacket);
    }
  }

  onBatchDone(): void {
    this.server.zkServer.onBatchDone();
    this.health.checkOwnDisk();
  }

  /**
   * Pings the learners, and steps down unless it forms a quorum with those that remain. The connection of a learner that
   * stops replying times out after `syncLimit`.
   */
  private checkQuorum(): void {
    const { id, world, verifier, epochs } = this.member;
    invariant('leader-has-promised-no-later-epoch', epochs.accepted === this.epoch);
    this.health.dropLaggingFollowers();
    this.server.sessions.touchSessions(this.throttle.resumingSessions());
    this.pingRounds.startRound(world.clock.monotonicMs(), this.throttle.isThrottling);
    this.learners.ping(this.server.proposals.pingZxid);
    const syncedIds = new Set([id, ...this.learners.syncedIds]);
    // Consults the oracle, if any, and steps down if, for example, a voter that it needs is connected as an observer.
    this.health.checkMembership(syncedIds);
    if (verifier.containsQuorum(syncedIds)) {
      this.quorumCheckTimer = world.clock.schedule(this.timeouts.pingIntervalMs, () => this.checkQuorum());
    } else {
      const reason = `lost the quorum; the only synchronized servers are ${[...syncedIds].join(', ')}`;
      this.leadership.stepDownWithoutQuorum(reason);
    }
  }
}
