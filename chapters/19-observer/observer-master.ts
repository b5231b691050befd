/**
 * Lets a follower serve observers. A follower sees every commit, so it has all that they need, and the leader sends
 * each transaction once to the follower instead of once to every observer.
 *
 *     leader ── COMMIT ──▶ follower ── INFORM ──▶ observers
 *            ◀── REQUEST, REVALIDATE, active sessions ──
 *
 * The observers' requests share the follower's connection to the leader. Replies do not say whom they are for, but they
 * arrive in the order of the requests.
 *
 * @apache server.quorum.ObserverMaster
 */
import { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import type { Listener, Timer } from '#00-introduction/world.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { isReconfigTxn } from '#06-network-protocol/transactions/txn.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { FORWARDED_BUDGET_BYTES } from '#17-leader/health/learner-throttle.js';
import type {
  Broadcast,
  DiscoveryResult,
  HandshakeChannel,
  LearnerMaster,
  LearnerProgress,
} from '#17-leader/learner-handler.js';
import { LearnerRegistry } from '#17-leader/learner-registry.js';
import { leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import { listenForLearners } from '#17-leader/lifecycle/learner-cnx-acceptor.js';
import type { ObserverRelay } from '#18-follower/extensions/observer-relay.js';
import type { LearnerContext } from '#18-follower/learner-role.js';
import { SessionRoutes } from '#19-observer/extensions/session-routes.js';
import {
  decodePacket,
  decodeSessions,
  encodePacket,
  peekRecord,
  unexpectedPacket,
} from '#29-zab/channel/packet-codec.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import {
  type AckEpochPacket,
  epochZxid,
  type LearnerInfoPacket,
  type LearnerPacket,
  PacketType,
  type PingPacket,
  type RevalidateReplyPacket,
  type SyncPacket,
} from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { deferred } from '#runtime/deferred.js';
import { Fifo } from '#runtime/fifo.js';
import { threshold } from '#runtime/threshold.js';

export class ObserverMaster implements ObserverRelay, LearnerMaster, Broadcast {
  readonly member: EnsembleMember;
  readonly outstandingBytes = 0;
  private readonly context: LearnerContext;
  private readonly observers: LearnerRegistry;
  private readonly listeners: Promise<readonly Listener[]>;
  /** Zoowalk only: stops a session's late write after it has moved between this server and its observers. */
  private readonly routes = new SessionRoutes(this);
  private timer: Timer | null = null;
  /** Who is waiting for each outstanding reply from the leader, oldest first. Null stands for this server. */
  private readonly pendingReplies = {
    sync: new Fifo<LearnerProgress | null>(),
    revalidate: new Fifo<LearnerProgress | null>(),
  };
  /** The observers that are ahead of this server and wait for it to catch up. */
  private readonly zxidWaiters = new Set<{ readonly targetZxid: Zxid; readonly wake: () => void }>();

  constructor(context: LearnerContext) {
    const { member, upstream } = context;
    this.context = context;
    this.member = member;
    this.observers = new LearnerRegistry(this, {
      acceptsFollowers: false,
      onDisconnect: ({ id }) => this.routes.echoedZxids.delete(id),
      onFailure: (error) => upstream.channel.fail(error),
    });
    member.metrics.listObservers = () => this.observers.observerStats;
    const port = member.quorumSettings.observerMasterPort;
    this.listeners = listenForLearners(member, (connection) => this.observers.accept(connection), port).catch(
      (error) => {
        member.world.log.warn(`cannot serve observers: cannot listen on observerMasterPort ${port}`, error);
        return [];
      },
    );
    this.ping();
  }

  async stop(): Promise<void> {
    this.timer?.cancel();
    this.member.metrics.listObservers = null;
    // The last packet may be the INFORMANDACTIVATE that says where to find the voters now.
    for (const { channel } of this.observers.all) channel.flush();
    this.observers.close('was disconnected because this server stopped following');
    for (const listener of await this.listeners) await listener.close();
  }

  private ping(): void {
    const { world, database } = this.member;
    this.throttleObservers();
    this.observers.ping(database.tree.lastProcessedZxid);
    this.timer = world.clock.schedule(leaderTimeouts(this.member).pingIntervalMs, () => this.ping());
  }

  // --------------------------------------------------------------------------- discovery and synchronization

  /** The epoch is already established, so there is no quorum to wait for. */
  async negotiateEpoch(channel: HandshakeChannel, _: ServerId, acceptedEpoch: bigint): Promise<DiscoveryResult> {
    const { epoch } = this.context.upstream;
    // Without a reply it moves on to the leader, which can start an epoch that includes it.
    if (acceptedEpoch > epoch)
      throw new ChannelError(`has accepted epoch ${acceptedEpoch}, and cannot join epoch ${epoch}`);
    channel.send(encodePacket({ type: PacketType.leaderInfo, epoch }));
    const reply = decodePacket(await channel.readPacket(), 'learner');
    if (reply.type !== PacketType.ackEpoch) throw unexpectedPacket(reply, PacketType.ackEpoch);
    const { lastZxid } = reply;
    await this.waitForZxid(lastZxid);
    return { epoch, lastZxid };
  }

  /**
   * Waits up to a tick for this server to apply a zxid. An observer that comes from a faster server is ahead only
   * briefly, and need not truncate its log. The zxid with which the epoch starts belongs to no transaction and counts
   * as reached.
   */
  private async waitForZxid(targetZxid: Zxid): Promise<void> {
    const { world, serverConfig, database } = this.member;
    const { epoch } = this.context.upstream;
    const isTxnOfThisEpoch = epochOf(targetZxid) === epoch && targetZxid > epochZxid(epoch);
    if (!isTxnOfThisEpoch || targetZxid <= database.tree.lastProcessedZxid) return;
    const { promise, resolve } = deferred();
    const waiter = { targetZxid, wake: resolve };
    this.zxidWaiters.add(waiter);
    world.clock.schedule(serverConfig.tickTimeMs, resolve);
    await promise;
    this.zxidWaiters.delete(waiter);
  }

  startForwarding(learner: LearnerProgress): void {
    invariant('observer-master-serves-only-observers', !learner.isFollower);
    this.observers.startForwarding(learner);
  }

  // ----------------------------------------------------------------------------------------------- broadcast

  async waitForBroadcast(): Promise<Broadcast> {
    return this;
  }

  onCommit(txn: LoggedTxn): void {
    const { zxid } = txn;
    invariant('observers-get-only-applied-transactions', zxid <= this.member.database.tree.lastProcessedZxid);
    this.observers.sendToObservers(this.encodeInform(txn));
    this.routes.onCommit(txn);
    for (const { targetZxid, wake } of this.zxidWaiters) if (targetZxid <= zxid) wake();
  }

  private encodeInform(txn: LoggedTxn): Buffer {
    if (!isReconfigTxn(txn.bytes)) return encodePacket({ type: PacketType.inform, txn });
    const { reconfig, masterId } = this.context.upstream;
    const designatedLeaderId = reconfig.designatedLeaderId ?? masterId;
    return encodePacket({ type: PacketType.informAndActivate, txn, designatedLeaderId });
  }

  onPacket(observer: LearnerProgress, packet: LearnerPacket): void {
    const { chain, upstream } = this.context;
    switch (packet.type) {
      case PacketType.request:
      case PacketType.revalidate:
        this.trackPendingReply(packet, observer);
        upstream.channel.send(encodePacket(this.routes.check(packet, observer.id)));
        return;
      case PacketType.ping:
        this.routes.echoedZxids.set(observer.id, packet.zxid);
        // The leader learns of these sessions from this server's next PING reply.
        for (const { id, timeoutMs } of decodeSessions(packet.sessions)) {
          chain.touch({ id, timeoutMs, isClosing: false, owner: this.member.id });
        }
        return;
      case PacketType.ack:
        // An observer acknowledges UPTODATE, and nothing after that.
        if (packet.zxid === epochZxid(epochOf(packet.zxid))) return;
        throw new ChannelError('acknowledged a transaction although it is an observer');
      default:
        throw unexpectedPacket(packet satisfies LearnerInfoPacket | AckEpochPacket);
    }
  }

  onBatchDone(): void {
    this.throttleObservers();
  }

  /** Passes the leader's back-pressure on to the observers. They send no ACKs, so no commit waits for them. */
  private throttleObservers(): void {
    const { channel } = this.context.upstream;
    const isBacklogged = channel.unsentBytes > threshold(FORWARDED_BUDGET_BYTES);
    for (const observer of this.observers.synced) observer.channel.setThrottled(isBacklogged);
  }

  // ----------------------------------------------------------------------------------------- routing replies

  onLocalRequest({ buffer, byteOffset, length }: Uint8Array): void {
    const packet = decodePacket(peekRecord(Buffer.from(buffer, byteOffset, length)), 'learner');
    this.routes.check(packet, null);
    this.trackPendingReply(packet, null);
  }

  relayReply(reply: SyncPacket | RevalidateReplyPacket): boolean {
    const { sync, revalidate } = this.pendingReplies;
    if (reply.type === PacketType.revalidate) this.routes.onRevalidateReply(reply.result);
    const requester = (reply.type === PacketType.sync ? sync : revalidate).shift();
    requester?.channel.send(encodePacket(reply));
    return Boolean(requester);
  }

  onPing({ movedSession }: PingPacket): void {
    if (movedSession !== undefined) this.disconnectClient(movedSession, null);
  }

  disconnectClient(id: SessionId, except?: ServerId | null): Zxid {
    const { lastProcessedZxid } = this.member.database.tree;
    if (except !== null) this.context.onSessionMoved(id);
    this.observers.notifyMove(lastProcessedZxid, id, (observer) => observer.id !== except);
    return lastProcessedZxid;
  }

  /** Writes need no tracking: a transaction names its session and xid. */
  private trackPendingReply(packet: LearnerPacket, requester: LearnerProgress | null): void {
    const { sync, revalidate } = this.pendingReplies;
    if (packet.type === PacketType.revalidate) revalidate.push(requester);
    else if (packet.type === PacketType.request && packet.opcode === OpCode.sync) sync.push(requester);
  }
}
