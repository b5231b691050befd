/**
 * To learn from a leader: joins it, and serves clients as long as that one leads. Followers and observers do this alike;
 * what sets them apart is what they hear, and whether their word counts (`LearnerType`).
 *
 * @apache server.quorum.Learner
 */
import type { Buffer } from 'node:buffer';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { BatchSettings } from '#12-request-processors/sync-request-processor.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import { LeaderConnector, type MasterAddress, type Upstream } from '#18-follower/leader-connector.js';
import { LearnerCommitProcessor } from '#18-follower/learner-commit-processor.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { LogStalledError, MemberLog } from '#29-zab/member/member-log.js';
import { createQuorumZooKeeperServer } from '#29-zab/member/quorum-zookeeper-server.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { OutOfOrderError, type PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';

/** A way to learn. */
export interface LearnerType {
  readonly mode: 'follower' | 'observer';
  /** Where it may go, the first choice first. */
  masterAddresses(member: EnsembleMember, leader: ServerId): readonly MasterAddress[];
  /** How its log is synced, if not like everybody's. */
  batchSettings?(member: EnsembleMember): Partial<BatchSettings>;
  /** It has what its leader has, and takes part from now on. */
  createRole(context: LearnerContext): LearnerRole;
}

/** What a learner finds when it begins to take part. */
export interface LearnerContext {
  readonly member: EnsembleMember;
  readonly upstream: Upstream;
  readonly chain: LearnerCommitProcessor;
  readonly log: Pick<MemberLog, 'add'>;
}

export interface LearnerRole {
  /** A packet has come, in its turn. @throws {ChannelError | OutOfOrderError} it is not what has to come */
  processPacket(packet: QuorumPacket): void;
  /** This server asks for something: a packet for the other side. */
  request(packet: Uint8Array): void;
  /** A transaction is on the disk of this server, and all before it. */
  onLogged(txn: LoggedTxn): void;
  stop(): Promise<void>;
}

export class Learner implements Role {
  private readonly member: EnsembleMember;
  private readonly vote: Vote;
  private readonly learnerType: LearnerType;
  private readonly connector: LeaderConnector;
  private isStopped = false;

  constructor(member: EnsembleMember, vote: Vote, learnerType: LearnerType) {
    this.member = member;
    this.vote = vote;
    this.learnerType = learnerType;
    this.connector = new LeaderConnector(
      member,
      vote.leader,
      learnerType.masterAddresses(member, vote.leader),
      learnerType.mode,
    );
  }

  stop(): void {
    this.isStopped = true;
    this.connector.stop();
  }

  async run(): Promise<void> {
    const { world, database, epochs, metrics } = this.member;
    let pendingTxns: PendingTxns | null = null;
    try {
      const startMs = world.clock.monotonicMs();
      const upstream = await this.connector.run();
      const nowMs = world.clock.monotonicMs();
      const { followerSyncTimes, observerSyncTimes } = metrics;
      (this.learnerType.mode === 'follower' ? followerSyncTimes : observerSyncTimes).add(nowMs - startMs, nowMs);
      pendingTxns = upstream.pendingTxns;
      await new LearnerZooKeeperServer(this.member, this.learnerType, upstream).run();
    } catch (error) {
      if (error instanceof LogStalledError) {
        world.log.warn(`no longer ${this.vote.state}: ${error.message}`);
        return;
      }
      if (!(error instanceof ChannelError) && !(error instanceof OutOfOrderError)) throw error;
      const masterId = this.connector.masterId ?? this.vote.leader;
      if (!this.isStopped) world.log.warn(`no longer ${this.vote.state}: server ${masterId} ${error.message}`);
    } finally {
      this.connector.stop();
      await database.applyUncommitted(pendingTxns?.uncommitted ?? []);
      epochs.advanceToZxid(database.lastLoggedZxid);
    }
  }
}

/** What a learner does once it has what its leader has. */
class LearnerZooKeeperServer {
  private readonly member: EnsembleMember;
  private readonly upstream: Upstream;
  private readonly zkServer: ZooKeeperServer;
  private readonly log: MemberLog;
  private readonly role: LearnerRole;
  private lastMeasuredZxid: Zxid | null = null;

  constructor(member: EnsembleMember, learnerType: LearnerType, upstream: Upstream) {
    const { channel, masterId } = upstream;
    const onFailure = (error: unknown): void => channel.fail(error);
    this.member = member;
    this.upstream = upstream;
    this.lastMeasuredZxid = member.database.committedLog.last?.zxid ?? null;
    let chain!: LearnerCommitProcessor;
    this.zkServer = createQuorumZooKeeperServer(
      member,
      (owner) => {
        chain = new LearnerCommitProcessor(learnerType.mode, member, owner, {
          id: masterId,
          send: (packet) => this.role.request(packet),
        });
        return chain;
      },
      onFailure,
    );
    const settings = { ...member.serverConfig, ...learnerType.batchSettings?.(member) };
    this.log = new MemberLog(member, settings, {
      onLogged: (txn) => this.role.onLogged(txn),
      onFailure,
    });
    this.role = learnerType.createRole({ member, upstream, chain, log: this.log });
  }

  /** @throws {ChannelError | OutOfOrderError | LogStalledError | DiskError} (as a rejection) why it is over */
  async run(): Promise<void> {
    const { member, zkServer, log, role } = this;
    const { channel, epoch, pendingTxns } = this.upstream;
    try {
      member.onEpochEstablished(epoch);
      zkServer.start();
      for (const txn of pendingTxns.uncommitted) log.add(txn);
      member.world.log.info(`serving clients as ${zkServer.mode}, in epoch ${epoch}`);
      channel.setReadTimeoutMs(member.quorumConfig.syncLimitTicks * member.serverConfig.tickTimeMs);
      await channel.readPackets(
        (packet) => {
          this.countPacket(packet);
          role.processPacket(packet);
        },
        () => {
          this.recordPropagationLatency();
          zkServer.onBatchDone();
          this.checkLogStall();
        },
      );
    } catch (error) {
      // If the leader has dropped this server because of its disk, the disk is what the operator needs to hear about.
      if (error instanceof ChannelError) this.checkLogStall();
      throw error;
    } finally {
      member.stopServing();
      zkServer.stop();
      log.stop();
      await role.stop();
    }
  }

  /** @throws {LogStalledError} */
  private checkLogStall(): void {
    const stallReason = this.log.stallReason(this.upstream.pendingTxns.sizeBytes);
    if (stallReason !== null) throw new LogStalledError(stallReason);
  }

  private countPacket({ type }: QuorumPacket): void {
    const { metrics } = this.member;
    if (type === PacketType.proposal) metrics.proposalsReceived++;
    else if (type === PacketType.commit || type === PacketType.inform) metrics.commitsReceived++;
  }

  /** Of what has come together, the last one is enough. */
  private recordPropagationLatency(): void {
    const { database, metrics, world } = this.member;
    const { last } = database.committedLog;
    if (last === undefined || last.zxid === this.lastMeasuredZxid) return;
    this.lastMeasuredZxid = last.zxid;
    metrics.propagationLatencies.add(
      Math.max(0, world.clock.wallMs() - readTxnTimeMs(last.bytes)),
      world.clock.monotonicMs(),
    );
  }
}

/** Of a transaction as it is logged: its session, its number there and its zxid stand before that. */
const TXN_TIME_OFFSET = 20;
const readTxnTimeMs = (txn: Buffer): number => Number(txn.readBigInt64BE(TXN_TIME_OFFSET));
