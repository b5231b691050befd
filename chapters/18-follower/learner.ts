/**
 * To learn from a leader: joins it, and serves clients as long as that one leads. Followers and observers do this alike;
 * what sets them apart is what they hear, and whether their word counts (`LearnerKind`).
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
import { type Joined, Joining, type LearnerMaster } from '#18-follower/leader-connector.js';
import { LearnerChain } from '#18-follower/learner-commit-processor.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { LogStalledError, MemberLog } from '#29-zab/member/member-log.js';
import { memberServer } from '#29-zab/member/quorum-zookeeper-server.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { OutOfOrderError, type ProposedTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';

/** A way to learn. */
export interface LearnerKind {
  readonly mode: 'follower' | 'observer';
  /** Where it may go, the first choice first. */
  masters(member: EnsembleMember, leader: ServerId): readonly LearnerMaster[];
  /** How its log is synced, if not like everybody's. */
  batches?(member: EnsembleMember): Partial<BatchSettings>;
  /** It has what its leader has, and takes part from now on. */
  begin(place: LearnerPlace): LearnerPart;
}

/** What a learner finds when it begins to take part. */
export interface LearnerPlace {
  readonly member: EnsembleMember;
  readonly joined: Joined;
  readonly chain: LearnerChain;
  readonly log: Pick<MemberLog, 'add'>;
}

export interface LearnerPart {
  /** A packet has come, in its turn. @throws {ChannelError | OutOfOrderError} it is not what has to come */
  take(packet: QuorumPacket): void;
  /** This server asks for something: a packet for the other side. */
  ask(packet: Uint8Array): void;
  /** A transaction is on the disk of this server, and all before it. */
  durable(txn: LoggedTxn): void;
  stop(): Promise<void>;
}

export class Learner implements Role {
  private readonly member: EnsembleMember;
  private readonly vote: Vote;
  private readonly kind: LearnerKind;
  private readonly joining: Joining;
  private isStopped = false;

  constructor(member: EnsembleMember, vote: Vote, kind: LearnerKind) {
    this.member = member;
    this.vote = vote;
    this.kind = kind;
    this.joining = new Joining(member, vote.leader, kind.masters(member, vote.leader), kind.mode);
  }

  stop(): void {
    this.isStopped = true;
    this.joining.stop();
  }

  async run(): Promise<void> {
    const { world, database, epochs, metrics } = this.member;
    let proposed: ProposedTxns | null = null;
    try {
      const beginMs = world.clock.monotonicMs();
      const joined = await this.joining.run();
      const nowMs = world.clock.monotonicMs();
      const { followerSyncTimes, observerSyncTimes } = metrics;
      (this.kind.mode === 'follower' ? followerSyncTimes : observerSyncTimes).add(nowMs - beginMs, nowMs);
      proposed = joined.proposed;
      await new LearnerServer(this.member, this.kind, joined).run();
    } catch (error) {
      if (error instanceof LogStalledError) {
        world.log.warn(`no longer ${this.vote.state}: ${error.message}`);
        return;
      }
      if (!(error instanceof ChannelError) && !(error instanceof OutOfOrderError)) throw error;
      const master = this.joining.master ?? this.vote.leader;
      if (!this.isStopped) world.log.warn(`no longer ${this.vote.state}: server ${master} ${error.message}`);
    } finally {
      this.joining.stop();
      await database.bringForward(proposed?.pending ?? []);
      epochs.reached(database.lastLoggedZxid);
    }
  }
}

/** What a learner does once it has what its leader has. */
class LearnerServer {
  private readonly member: EnsembleMember;
  private readonly joined: Joined;
  private readonly server: ZooKeeperServer;
  private readonly log: MemberLog;
  private readonly part: LearnerPart;
  private lastMeasured: Zxid | null = null;

  constructor(member: EnsembleMember, kind: LearnerKind, joined: Joined) {
    const { channel, master } = joined;
    const failed = (error: unknown): void => channel.fail(error);
    this.member = member;
    this.joined = joined;
    this.lastMeasured = member.database.committed.last?.zxid ?? null;
    let chain!: LearnerChain;
    this.server = memberServer(
      member,
      (owner) => {
        chain = new LearnerChain(kind.mode, member, owner, { id: master, send: (packet) => this.part.ask(packet) });
        return chain;
      },
      failed,
    );
    const settings = { ...member.server, ...kind.batches?.(member) };
    this.log = new MemberLog(member, settings, {
      durable: (txn) => this.part.durable(txn),
      failed,
    });
    this.part = kind.begin({ member, joined, chain, log: this.log });
  }

  /** @throws {ChannelError | OutOfOrderError | LogStalledError | DiskError} (as a rejection) why it is over */
  async run(): Promise<void> {
    const { member, server, log, part } = this;
    const { channel, epoch, proposed } = this.joined;
    try {
      member.established(epoch);
      server.start();
      for (const txn of proposed.pending) log.add(txn);
      member.world.log.info(`serving clients as ${server.mode}, in epoch ${epoch}`);
      channel.limitSilence(member.limits.syncLimitTicks * member.server.tickTimeMs);
      await channel.listen(
        (packet) => {
          this.count(packet);
          part.take(packet);
        },
        () => {
          this.measureDelay();
          server.batchDone();
          this.checkLog();
        },
      );
    } catch (error) {
      // If the leader has dropped this server because of its disk, the disk is what the operator needs to hear about.
      if (error instanceof ChannelError) this.checkLog();
      throw error;
    } finally {
      member.serveNobody();
      server.stop();
      log.stop();
      await part.stop();
    }
  }

  /** @throws {LogStalledError} */
  private checkLog(): void {
    const stall = this.log.stall(this.joined.proposed.pendingBytes);
    if (stall !== null) throw new LogStalledError(stall);
  }

  private count({ type }: QuorumPacket): void {
    const { metrics } = this.member;
    if (type === PacketType.proposal) metrics.proposalsReceived++;
    else if (type === PacketType.commit || type === PacketType.inform) metrics.commitsReceived++;
  }

  /** Of what has come together, the last one is enough. */
  private measureDelay(): void {
    const { database, metrics, world } = this.member;
    const { last } = database.committed;
    if (last === undefined || last.zxid === this.lastMeasured) return;
    this.lastMeasured = last.zxid;
    metrics.propagationTimes.add(Math.max(0, world.clock.wallMs() - timeOf(last.bytes)), world.clock.monotonicMs());
  }
}

/** Of a transaction as it is logged: its session, its number there and its zxid stand before that. */
const TIME_AT = 20;
const timeOf = (txn: Buffer): number => Number(txn.readBigInt64BE(TIME_AT));
