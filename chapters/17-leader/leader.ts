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
import { AckQuorum } from '#17-leader/health/ack-quorum-check.js';
import { LeaderServer, type Proposal } from '#17-leader/leader-zookeeper-server.js';
import { listenForLearners } from '#17-leader/learner-cnx-acceptor.js';
import type { LearnerHandler, MasterOfLearners } from '#17-leader/learner-handler.js';
import { type Asking, LearnerRequests } from '#17-leader/learner-packet-processor.js';
import { Learners } from '#17-leader/learner-registry.js';
import { PING_ROUNDS_PER_TICK, PingRounds } from '#17-leader/ping-rounds.js';
import { lastUsedEpoch, numberFirstConfiguration } from '#17-leader/reconfig/reconfig-coordinator.js';
import { CONNECT_RETRY_MS } from '#18-follower/leader-connector.js';
import { isWhereItWas } from '#25-production-ensemble/membership.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { NewEpoch } from '#29-zab/new-epoch.js';
import { encodePacket, PacketType } from '#29-zab/quorum-packets.js';

/** What exists only while the leader serves clients. */
interface Leading {
  readonly server: LeaderServer;
  readonly requests: LearnerRequests;
  readonly pingRounds: PingRounds;
}

export class Leader implements Role, MasterOfLearners {
  readonly member: EnsembleMember;
  readonly newEpoch: NewEpoch;
  /** Settles when the leader serves clients. */
  readonly serving: Promise<void>;
  readonly restored: Promise<void> | null;
  private readonly over: Promise<void>;
  private readonly learners: Learners;
  private readonly ackQuorum: AckQuorum;
  /** By which it listens for them. */
  private readonly firstConfiguration: QuorumVerifier;
  private leading: Leading | null = null;
  private isOver = false;
  private timer: Timer | null = null;
  private hasRestored!: () => void;
  private serves!: () => void;
  private end!: () => void;
  private endWith!: (error: unknown) => void;

  constructor(member: EnsembleMember) {
    this.member = member;
    this.firstConfiguration = member.membership.inForce;
    this.newEpoch = new NewEpoch(member);
    this.ackQuorum = new AckQuorum(member);
    this.learners = new Learners(this, {
      left: (id) => {
        this.leading?.server.left(id);
        this.leading?.pingRounds.forget(id);
      },
      failed: (error) => this.endWith(error),
    });
    this.serving = new Promise((resolve) => {
      this.serves = resolve;
    });
    this.restored =
      member.restore &&
      new Promise((resolve) => {
        this.hasRestored = resolve;
      });
    this.over = new Promise((resolve, reject) => {
      this.end = resolve;
      this.endWith = reject;
    });
    // It may fail when nobody waits for it any more.
    this.over.catch(() => {});
  }

  // --------------------------------------------------------------------------------------- life cycle

  async run(): Promise<void> {
    const { member } = this;
    // A configuration that was learned during the election must be durable before this server begins an epoch under it.
    if (member.configurationStore.pending) await member.configurationStore.pending;
    // Before others can come: they alone may be a quorum, and would decide on an epoch that is too early.
    const joined = this.newEpoch.join(member.id, lastUsedEpoch(member));
    joined.catch(() => {});
    const listeners = await this.listen();
    try {
      await Promise.race([this.over, this.lead(joined)]);
      await this.over;
    } finally {
      this.isOver = true;
      this.timer?.cancel();
      this.leading?.server.stop();
      this.learners.close('is not led from here any more');
      await Promise.all(listeners.map((listener) => listener.close()));
      if (member.restore) await member.restore.giveUp('This server has ceased to lead');
      await member.database.bringForward(this.pending);
      member.epochs.reached(member.database.lastLoggedZxid);
    }
  }

  stop(): void {
    this.end();
  }

  /** @throws {NetworkError} (as a rejection) */
  private async listen(): Promise<Listener[]> {
    try {
      return await listenForLearners(this.member, (connection) => this.learners.accept(connection));
    } catch (error) {
      // As a candidate, this server would win the next election too. It sits out until its followers have held one.
      const timer = this.member.world.clock.schedule(2 * CONNECT_RETRY_MS, () => this.end());
      await this.over.finally(() => timer.cancel());
      throw error;
    }
  }

  private resign(why: string): void {
    if (this.isOver) return;
    this.isOver = true;
    this.member.world.log.warn(`no longer leading: ${why}`);
    this.end();
  }

  /**
   * @param joined gives the new epoch
   * @throws {DiskError} (as a rejection)
   */
  private async lead(joined: Promise<bigint>): Promise<void> {
    const { member, newEpoch } = this;
    const { clock, log } = member.world;
    this.enforceInitLimit(clock.monotonicMs());
    const own = { epoch: member.epochs.current, zxid: member.database.lastLoggedZxid };
    const epoch = await joined;
    numberFirstConfiguration(member, epoch);
    if (member.configurationStore.pending) {
      await member.configurationStore.pending;
      if (this.isOver) return;
    }
    await newEpoch.promise(member.id, own);
    if (member.restore && !this.isOver) {
      await member.restore.putInPlace(member.database, epoch);
      if (this.isOver) return;
      this.hasRestored();
    }
    await newEpoch.follow(member.id);
    if (this.isOver) return;
    member.restore?.commit();
    this.timer?.cancel();
    // What an earlier leader had proposed: a quorum of it knows now, and one of the configuration before it.
    const { proposed } = member.membership;
    if (member.limits.reconfigEnabled && proposed !== null) member.membership.activate(proposed);
    const pingRounds = new PingRounds(member.server.tickTimeMs, clock.monotonicMs());
    const server = new LeaderServer({
      member,
      epoch,
      audience: this.learners,
      expiryHorizonMs: (nowMs) => pingRounds.expiryHorizonMs(nowMs, this.learners.syncedIds),
      resign: (why) => this.resign(why),
      failed: (error) => this.endWith(error),
    });
    this.leading = { server, requests: new LearnerRequests(server, member), pingRounds };
    member.established(epoch);
    server.server.start();
    log.info(`serving clients as the leader, in epoch ${epoch}`);
    this.serves();
    this.watchOver();
  }

  /** Steps down when no quorum has formed within `initLimit`. The time starts over while a follower is receiving data. */
  private enforceInitLimit(sinceMs: number): void {
    const { world, limits, server } = this.member;
    const leftMs = sinceMs + limits.initLimitTicks * server.tickTimeMs - world.clock.monotonicMs();
    this.timer = world.clock.schedule(Math.max(0, leftMs), () => {
      const { lastFollowerTransferMs } = this.learners;
      if (lastFollowerTransferMs > sinceMs) this.enforceInitLimit(lastFollowerTransferMs);
      else this.resign(`no quorum has followed within ${limits.initLimitTicks} ticks`);
    });
  }

  private get pending(): readonly Proposal[] {
    return this.leading?.server.proposals.pending ?? [];
  }

  /** Each half tick says that this server lives, and looks whether enough others do. */
  private watchOver(): void {
    const { id, world, server, verifier, membership } = this.member;
    if (this.isOver || this.leading === null) return;
    this.learners.dropLagging(this.leading.server.lastProposedZxid);
    this.leading.pingRounds.begin(world.clock.monotonicMs());
    this.learners.ping(encodePacket(PacketType.ping, this.leading.server.proposals.pingZxid));
    const inStep = new Set([id, ...this.learners.syncedIds]);
    const { inForce } = membership;
    if (inForce instanceof QuorumOracleMaj) {
      inForce.followersChanged(inStep.size - 1);
      // What waits for a follower that is gone needs no word of it, if the oracle says so.
      this.leading.server.proposals.acknowledged(id, NO_ZXID);
    }
    const blocked = this.ackQuorum.check(inStep, this.learners.followers);
    // Nobody else can take over, and nobody's leaving would end its time.
    if (
      inForce.votingMembers.size === 1 &&
      inForce.votingMembers.has(id) &&
      !isWhereItWas(id, this.firstConfiguration, inForce)
    ) {
      this.resign('it has another address now');
    } else if (blocked !== null) {
      this.resign(blocked);
    } else if (verifier.containsQuorum(inStep)) {
      this.timer = world.clock.schedule(server.tickTimeMs / PING_ROUNDS_PER_TICK, () => this.watchOver());
    } else this.resign(`only the servers ${[...inStep].join(', ')} are left, which are no quorum`);
  }

  // ---------------------------------------------------------------------------------------- learners

  introduced(learner: LearnerHandler, id: ServerId | null): ServerId {
    return this.learners.introduced(learner, id);
  }

  keepInformed(learner: LearnerHandler): void {
    this.learners.keepInformed(learner);
    if (learner.isFollower) this.leading?.server.proposals.proposeTo((packet) => learner.channel.send(packet));
  }

  take(learner: Asking, packet: QuorumPacket): void {
    this.leading?.requests.take(learner, packet);
    if (packet.type === PacketType.ping) this.leading?.pingRounds.replied(learner.id);
  }

  batchDone(): void {
    if (this.leading === null) return;
    this.leading.server.server.batchDone();
    // Stepping down helps only if the followers can go on without this server's disk.
    const stall = this.leading.server.logStall;
    if (stall !== null && this.member.verifier.containsQuorum(this.learners.followers)) this.resign(stall);
  }

  get outstandingBytes(): number {
    return this.leading?.server.outstandingBytes ?? 0;
  }
}
