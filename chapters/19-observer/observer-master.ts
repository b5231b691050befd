/**
 * Lets observers learn from a follower, which spares the leader: it sends each transaction once to this server, and not to each
 * of them. A follower hears of everything that is committed, so it has what they need.
 *
 *     leader ── COMMIT ──▶ follower ── INFORM ──▶ observers
 *            ◀── REQUEST, REVALIDATE, who lives ──
 *
 * What observers ask goes to the leader over the connection of this server, among its own questions. The answers don't say
 * whose they are, but they come in the order of the questions.
 *
 * @apache server.quorum.ObserverMaster
 */
import { Buffer } from 'node:buffer';
import type { Listener, Timer } from '#00-introduction/world.js';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { sessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { listenForLearners } from '#17-leader/learner-cnx-acceptor.js';
import type { LearnerHandler, LearnerMaster } from '#17-leader/learner-handler.js';
import type { LearnerLink } from '#17-leader/learner-packet-processor.js';
import { LearnerRegistry } from '#17-leader/learner-registry.js';
import type { ObserverRelay } from '#18-follower/follower.js';
import type { LearnerContext } from '#18-follower/learner.js';
import { isReconfigTxn } from '#18-follower/learner-channel.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { ChannelError, type QuorumChannel } from '#29-zab/quorum-channel.js';
import { encodeInt, encodePacket, epochZxid, PacketType, PROTOCOL_VERSION } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { Fifo } from '#runtime/fifo.js';
import { NO_BYTES } from '#runtime/no-bytes.js';

export class ObserverMaster implements ObserverRelay, LearnerMaster {
  readonly member: EnsembleMember;
  readonly serving = Promise.resolve();
  readonly newEpoch: LearnerMaster['newEpoch'] = {
    negotiateEpoch: (channel) => this.negotiateEpoch(channel),
    waitForNewLeaderAck: () => this.serving,
  };
  private readonly context: LearnerContext;
  private readonly observers: LearnerRegistry;
  private readonly listeners: Promise<readonly Listener[]>;
  private timer: Timer | null = null;
  /** Who has asked the leader something that it has not answered; null: this server. The oldest question first. */
  private readonly pendingReplies = {
    sync: new Fifo<LearnerLink | null>(),
    revalidate: new Fifo<LearnerLink | null>(),
  };
  /** Observers that have heard of more than this server has. */
  private readonly zxidWaiters = new Set<{ readonly targetZxid: Zxid; readonly wake: () => void }>();

  constructor(context: LearnerContext) {
    const { member, upstream } = context;
    this.context = context;
    this.member = member;
    this.observers = new LearnerRegistry(this, {
      onDisconnect: () => {},
      onFailure: (error) => upstream.channel.fail(error),
    });
    member.metrics.listObservers = () => this.observers.syncedObservers;
    const port = member.quorumConfig.observerMasterPort;
    this.listeners = listenForLearners(member, (connection) => this.observers.accept(connection), port).catch(
      (error) => {
        member.world.log.warn(`observers can't learn from this server: it can't listen on port ${port}`, error);
        return [];
      },
    );
    this.ping();
  }

  async stop(): Promise<void> {
    this.timer?.cancel();
    this.member.metrics.listObservers = null;
    this.observers.close('has no leader any more from which it could learn');
    for (const listener of await this.listeners) await listener.close();
  }

  private ping(): void {
    const { world, serverConfig, database } = this.member;
    this.observers.ping(encodePacket(PacketType.ping, database.tree.lastProcessedZxid));
    this.timer = world.clock.schedule(serverConfig.tickTimeMs / 2, () => this.ping());
  }

  // ------------------------------------------------------------------------------------ an observer comes

  /** @throws {ChannelError} it wants to follow, and only the leader counts votes */
  registerLearner(learner: LearnerHandler, id: ServerId | null): ServerId {
    if (learner.isFollower) throw new ChannelError('wants to follow a server that does not lead');
    return this.observers.register(learner, id);
  }

  /** The epoch is that of the leader, and nobody's promise is waited for. */
  private async negotiateEpoch(
    channel: Pick<QuorumChannel, 'readPacket' | 'send'>,
  ): Promise<{ epoch: bigint; lastZxid: Zxid }> {
    const { epoch } = this.context.upstream;
    channel.send(encodePacket(PacketType.leaderInfo, epochZxid(epoch), encodeInt(PROTOCOL_VERSION)));
    const { type, zxid: lastZxid } = await channel.readPacket();
    if (type !== PacketType.ackEpoch) {
      throw new ChannelError(`has answered to an epoch with a packet of type ${type}`);
    }
    await this.waitForZxid(lastZxid);
    return { epoch, lastZxid };
  }

  /**
   * An observer may have come from a server that was quicker. What it has of this epoch will be here in a moment, and it need
   * not go back. A number without a transaction, with which an epoch begins, is as good as reached.
   */
  private async waitForZxid(targetZxid: Zxid): Promise<void> {
    const { world, serverConfig, database } = this.member;
    const { epoch } = this.context.upstream;
    if (
      epochOf(targetZxid) !== epoch ||
      targetZxid === epochZxid(epoch) ||
      targetZxid <= database.tree.lastProcessedZxid
    )
      return;
    await new Promise<void>((resolve) => {
      const waiter = {
        targetZxid,
        wake: (): void => {
          this.zxidWaiters.delete(waiter);
          resolve();
        },
      };
      this.zxidWaiters.add(waiter);
      world.clock.schedule(serverConfig.tickTimeMs, waiter.wake);
    });
  }

  startForwarding(learner: LearnerHandler): void {
    this.observers.startForwarding(learner);
  }

  onCommit(txn: LoggedTxn): void {
    const { zxid } = txn;
    this.observers.sendToObservers(this.encodeInform(txn));
    for (const { targetZxid, wake } of this.zxidWaiters) if (targetZxid <= zxid) wake();
  }

  /** Who changes the ensemble says who leads from then on. */
  private encodeInform({ zxid, bytes }: LoggedTxn): Buffer {
    if (!isReconfigTxn(bytes)) return encodePacket(PacketType.inform, zxid, bytes);
    const leaderIdBytes = Buffer.alloc(8);
    leaderIdBytes.writeBigInt64BE(this.context.upstream.channel.designatedLeaderId ?? this.context.upstream.masterId);
    return encodePacket(PacketType.informAndActivate, zxid, Buffer.concat([leaderIdBytes, bytes]));
  }

  // -------------------------------------------------------------------------- what observers say and ask

  processPacket(observer: LearnerLink, packet: QuorumPacket): void {
    const { type, zxid, authinfo } = packet;
    const data = packet.data ?? NO_BYTES;
    if (type === PacketType.ping) this.touchSessions(data);
    else if (type === PacketType.request || type === PacketType.revalidate) {
      this.trackPendingReply(type, data, observer);
      this.context.upstream.channel.send(encodePacket(type, zxid, data, authinfo));
    } else if (type !== PacketType.ack) {
      throw new ChannelError(`has sent a packet of type ${type}, which is none of an observer's`);
    } else if (zxid !== epochZxid(epochOf(zxid)))
      throw new ChannelError('has acknowledged a transaction, without a vote');
  }

  batchDone(): void {}

  /** Clients of an observer live. The leader hears of it with the next answer to its pings. */
  private touchSessions(data: Buffer): void {
    const archive = new BinaryInputArchive(data);
    while (archive.remainingBytes > 0) {
      const id = sessionId(archive.readLong());
      this.context.chain.touch({ id, timeoutMs: archive.readInt(), isClosing: false, owner: this.member.id });
    }
  }

  // ------------------------------------------------------------------------------------ whose answer is it?

  onLocalRequest(packet: Uint8Array): void {
    const { buffer, byteOffset, length } = packet;
    const bytes = Buffer.from(buffer, byteOffset, length);
    this.trackPendingReply(bytes.readInt32BE(0), bytes.subarray(PACKET_DATA_OFFSET), null);
  }

  relayReply({ type, zxid, data }: QuorumPacket): boolean {
    const requester = (type === PacketType.sync ? this.pendingReplies.sync : this.pendingReplies.revalidate).shift();
    requester?.send(encodePacket(type, zxid, data));
    return Boolean(requester);
  }

  /** The answer to a write is the transaction, and says whose it is. */
  private trackPendingReply(type: number, data: Buffer, requester: LearnerLink | null): void {
    if (type === PacketType.revalidate) this.pendingReplies.revalidate.push(requester);
    else if (type === PacketType.request && readOpcode(data) === OpCode.sync) this.pendingReplies.sync.push(requester);
  }
}

/** Type, zxid and length stand before the data of a packet. */
const PACKET_DATA_OFFSET = 16;

/** @throws {ArchiveError} */
function readOpcode(request: Buffer): number {
  const archive = new BinaryInputArchive(request);
  archive.readLong(); // the session
  archive.readInt(); // its number
  return archive.readInt();
}
