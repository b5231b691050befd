/**
 * The parts of a learner that exist only in the broadcast phase. It connects the client-facing server, the request chain, the
 * log and the role (`Follower` or `Observer`), and records their metrics.
 *
 * @apache server.quorum.LearnerZooKeeperServer, server.quorum.FollowerZooKeeperServer
 */
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';
import { peekTxnTimeMs } from '#06-network-protocol/transactions/txn.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { Upstream } from '#18-follower/leader-connector.js';
import { LearnerRequestChain } from '#18-follower/learner-request-chain.js';
import type { LearnerBehavior, LearnerRole } from '#18-follower/learner-role.js';
import { decodeMovedSession } from '#29-zab/channel/packet-codec.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { LogStalledError, MemberLog } from '#29-zab/member/member-log.js';
import { createQuorumZooKeeperServer } from '#29-zab/member/quorum-zookeeper-server.js';
import { PacketType } from '#29-zab/quorum-packets.js';

const TXN_HEADER_BYTES = 32;
const ACTIVATION_TYPES: readonly number[] = [PacketType.commitAndActivate, PacketType.informAndActivate];
const COMMIT_TYPES: readonly number[] = [PacketType.commit, PacketType.inform, ...ACTIVATION_TYPES];

export class LearnerZooKeeperServer {
  readonly log: MemberLog;
  readonly role: LearnerRole;
  private readonly member: EnsembleMember;
  private readonly upstream: Upstream;
  private readonly zkServer: ZooKeeperServer;
  private readonly onSessionMoved: (id: SessionId) => void;
  private lastMeasuredZxid: Zxid | null = null;

  constructor(member: EnsembleMember, behavior: LearnerBehavior, upstream: Upstream) {
    const { channel, masterId } = upstream;
    const onFailure = (error: unknown): void => channel.fail(error);
    this.member = member;
    this.upstream = upstream;
    this.lastMeasuredZxid = member.database.committedLog.last?.zxid ?? null;
    let chain!: LearnerRequestChain;
    this.zkServer = createQuorumZooKeeperServer(
      member,
      (owner) => {
        chain = new LearnerRequestChain(behavior.mode, member, owner, {
          id: masterId,
          send: (packet) => this.role.request(packet),
        });
        return chain;
      },
      onFailure,
    );
    const settings = { ...member.serverConfig, ...behavior.batchSettings?.(member) };
    this.log = new MemberLog(member, settings, {
      onLogged: (txn) => {
        if (behavior.mode === 'follower')
          member.metrics.ackCreationLatencies.record(peekTxnTimeMs(txn.bytes), member.world.clock);
        this.role.onLogged(txn);
      },
      onFailure,
    });
    this.onSessionMoved = (id) => this.zkServer.moveSession(chain.findSession(id), null);
    this.role = behavior.createRole({ member, upstream, chain, log: this.log, onSessionMoved: this.onSessionMoved });
  }

  start(): void {
    this.zkServer.start();
  }

  /** Called after the role has processed the packet. @throws {ChannelError} if a new configuration ends the role */
  afterPacket(record: QuorumPacket): void {
    const { movedSession } = decodeMovedSession(record.type === PacketType.ping ? record.data : null);
    if (movedSession !== undefined) this.onSessionMoved(movedSession);
    this.recordMetrics(record);
    if (!ACTIVATION_TYPES.includes(record.type)) return;
    // The reconfig's client gets its reply. All followers then leave at this packet, so none is ahead of the successor.
    this.zkServer.onBatchDone();
    this.upstream.reconfig.checkConfiguration();
  }

  /** Called after the last packet that has arrived so far. @throws {LogStalledError} */
  onBatchDone(): void {
    const { zkServer, log } = this;
    zkServer.limits.requestBudget.isLogBehind = log.isBehind(this.upstream.pendingTxns.sizeBytes);
    zkServer.onBatchDone();
    this.throwIfLogStalled();
  }

  stop(): Promise<void> {
    this.member.stopServing();
    this.zkServer.stop();
    this.log.stop();
    return this.role.stop();
  }

  /** @throws {LogStalledError} */
  throwIfLogStalled(): void {
    const stallReason = this.log.stallReason(this.upstream.pendingTxns.sizeBytes);
    if (stallReason !== null) throw new LogStalledError(stallReason);
  }

  private recordMetrics({ type, data }: QuorumPacket): void {
    const { metrics, world } = this.member;
    if (type === PacketType.proposal) {
      metrics.proposalsReceived++;
      if (data !== null && data.length >= TXN_HEADER_BYTES)
        metrics.proposalLatencies.record(peekTxnTimeMs(data), world.clock);
    } else if (COMMIT_TYPES.includes(type)) this.recordCommit();
  }

  /** No queue separates a COMMIT from applying it, so both latencies end here. */
  private recordCommit(): void {
    const { database, metrics, world } = this.member;
    metrics.commitsReceived++;
    const { last } = database.committedLog;
    if (last === undefined || last.zxid === this.lastMeasuredZxid) return;
    this.lastMeasuredZxid = last.zxid;
    const txnTimeMs = peekTxnTimeMs(last.bytes);
    metrics.commitLatencies.record(txnTimeMs, world.clock);
    this.zkServer.stats.propagationLatencies.record(txnTimeMs, world.clock);
  }
}

/** Records how long a learner took to connect and synchronize. */
export function recordSyncTime(
  { metrics, world }: EnsembleMember,
  mode: LearnerBehavior['mode'],
  startMs: number,
): void {
  const nowMs = world.clock.monotonicMs();
  (mode === 'follower' ? metrics.followerSyncTimes : metrics.observerSyncTimes).add(nowMs - startMs, nowMs);
}
