/**
 * Hosts the capstone's follower for one connection to the leader. It converts between Apache's packets and Zab's messages,
 * answers pings, and serves clients once the state machine says so.
 */
import type { Address } from '#00-introduction/world.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { receiveSnapshot } from '#16-leader-follower-sync/snapshot-stream.js';
import { receiveTxnsUntil } from '#16-leader-follower-sync/synchronization.js';
import { LearnerRequestChain } from '#18-follower/learner-request-chain.js';
import { decodePacket, encodePacket, unexpectedPacket } from '#29-zab/channel/packet-codec.js';
import { ChannelError, QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { type EnsembleMember, initLimitMs, syncLimitMs } from '#29-zab/member/ensemble-member.js';
import { createQuorumZooKeeperServer } from '#29-zab/member/quorum-zookeeper-server.js';
import {
  type CommitAndActivatePacket,
  type HandshakePacket,
  type InformAndActivatePacket,
  type InformPacket,
  type LeaderPacket,
  type LearnerPacket,
  PacketType,
  PROTOCOL_VERSION,
} from '#29-zab/quorum-packets.js';
import { PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import { applyTransaction } from '#32-storage/tree-and-sessions.js';
import { EventQueue } from '#33-outlook/capstone/event-queue.js';
import { FollowerDatabase, type ReceivedSnapshot } from '#33-outlook/capstone/follower-database.js';
import { HeldSyncs } from '#33-outlook/capstone/held-syncs.js';
import type {
  FollowerHost,
  FollowerMessage,
  LeaderMessage,
  ServerId,
  Zab,
  ZabFollower,
  Zxid,
} from '#33-outlook/capstone/zab-api.js';

export class LeaderConnection {
  /** Whether the leader has sent anything. Until then, connecting again is harmless. */
  hasReply = false;
  private readonly member: EnsembleMember;
  private readonly leaderId: ServerId;
  private readonly channel: QuorumChannel;
  private readonly storage: FollowerDatabase;
  private readonly events = new EventQueue((error) => this.fail(error));
  private follower!: ZabFollower;
  /** Filters out what a snapshot already contains, and rejects a leader that skips a transaction. */
  private received: PendingTxns;
  private lastCommitZxid: Zxid;
  private serving: { zkServer: ZooKeeperServer; chain: LearnerRequestChain; syncs: HeldSyncs } | null = null;
  /** Why the connection was ended from this side. */
  private failure: { readonly error: unknown } | null = null;

  /** @param lastZxid the end of the history that this server reports */
  constructor(member: EnsembleMember, leaderId: ServerId, lastZxid: Zxid) {
    this.member = member;
    this.leaderId = leaderId;
    this.channel = new QuorumChannel(member.world.clock);
    this.received = new PendingTxns(lastZxid);
    this.lastCommitZxid = lastZxid;
    this.storage = new FollowerDatabase(member, lastZxid, {
      onDurable: (zxid) => this.events.dispatch(() => this.follower.onDurable(zxid)),
      onFailure: (error) => this.fail(error),
    });
  }

  /** Never resolves. @throws (as a rejection) why the connection has ended */
  async run(zab: Zab, address: Address): Promise<void> {
    const { channel, member } = this;
    let closeReason: unknown;
    try {
      channel.setReadTimeoutMs(initLimitMs(member));
      await channel.connect(member.world.network, address);
      channel.setMaxPacketBytes(Number.MAX_SAFE_INTEGER);
      this.events.dispatch(() => {
        this.follower = zab.createFollower(this.createHost());
      });
      await this.readPackets();
    } catch (error) {
      closeReason = error;
    }
    this.stop();
    if (this.serving !== null) member.stopServing();
    this.serving?.zkServer.stop();
    await this.storage.close();
    throw this.failure ? this.failure.error : closeReason;
  }

  stop(): void {
    this.events.close();
    this.storage.stop();
    this.channel.close();
  }

  private fail(error: unknown): void {
    this.failure ??= { error };
    this.stop();
  }

  // ----------------------------------------------------------------------------------------------------- the host

  private createHost(): FollowerHost {
    const { member, storage } = this;
    return {
      id: member.id,
      storage,
      send: (message) => storage.inOrder(() => this.sendPacket(this.toPacket(message))),
      deliver: (zxid) => storage.inOrder(() => this.deliver(zxid)),
      serve: () => storage.inOrder(() => this.serve()),
      stepDown: (reason) => this.fail(new ChannelError(`was left: ${reason}`)),
    };
  }

  private toPacket(message: FollowerMessage): LearnerPacket {
    if (message.type === 'ACK') return { type: PacketType.ack, zxid: message.zxid };
    if (message.type === 'ACKEPOCH') return { ...message, type: PacketType.ackEpoch };
    const { id, verifier } = this.member;
    const info = { serverId: id, protocolVersion: PROTOCOL_VERSION, configVersion: verifier.version };
    return { ...message, type: PacketType.followerInfo, info };
  }

  private sendPacket(packet: LearnerPacket): void {
    this.channel.send(encodePacket(packet));
  }

  private deliver(zxid: Zxid): void {
    const txn = this.storage.takeUndelivered(zxid);
    if (this.serving === null) this.storage.apply(txn);
    else this.serving.chain.commit(txn);
    this.serving?.syncs.advanceTo(zxid);
  }

  private serve(): void {
    const { member, channel } = this;
    if (this.serving !== null) throw new Error('serve() was called twice');
    const leader = { id: this.leaderId, send: (packet: Uint8Array): void => channel.send(packet) };
    let chain!: LearnerRequestChain;
    const zkServer = createQuorumZooKeeperServer(
      member,
      (owner) => {
        chain = new LearnerRequestChain('follower', member, owner, leader);
        return chain;
      },
      (error) => this.fail(error),
    );
    const syncs = new HeldSyncs(member.database.tree.lastProcessedZxid);
    this.serving = { zkServer, chain, syncs };
    member.onEpochEstablished(member.epochs.current);
    zkServer.start();
    member.world.log.info(`serving clients as follower, in epoch ${member.epochs.current}`);
    channel.setReadTimeoutMs(syncLimitMs(member));
  }

  // ------------------------------------------------------------------------------------------ the leader's packets

  private async readPackets(): Promise<void> {
    const { channel, member, storage } = this;
    const info = decodePacket(await channel.readPacket(), 'leader');
    this.hasReply = true;
    if (info.type !== PacketType.leaderInfo) throw unexpectedPacket(info, PacketType.leaderInfo);
    this.dispatch({ type: 'LEADERINFO', epoch: info.epoch });
    const first = decodePacket(await channel.readPacket(), 'leader');
    member.epochs.prepareCurrent(info.epoch);
    if (first.type === PacketType.snap) await this.readSnapshot(first.zxid, info.epoch);
    else if (storage.lastZxid !== member.database.lastAppendedZxid) throw unexpectedPacket(first, PacketType.snap);
    else if (first.type === PacketType.diff) this.dispatch({ type: 'DIFF' });
    else if (first.type === PacketType.trunc) {
      this.received = new PendingTxns(first.zxid);
      this.lastCommitZxid = first.zxid;
      this.dispatch({ type: 'TRUNC', zxid: first.zxid });
    } else throw unexpectedPacket(first, PacketType.diff, PacketType.trunc, PacketType.snap);
    await channel.readPackets(
      (record: QuorumPacket) => this.processPacket(decodePacket(record, 'leader')),
      () => this.serving?.zkServer.onBatchDone(),
    );
  }

  /** The snapshot is fuzzy. Adding the transactions that precede NEWLEADER makes it exact. */
  private async readSnapshot(zxid: Zxid, epoch: bigint): Promise<void> {
    const data = await receiveSnapshot(this.channel, this.member.database.treeOptions, zxid);
    this.received = new PendingTxns(zxid);
    await receiveTxnsUntil(this.channel, PacketType.newLeader, this.received, {
      lastZxid: zxid,
      add: (_, transaction) => applyTransaction(data, transaction),
      persist: async () => {},
    });
    const snapshot: ReceivedSnapshot = { zxid: data.tree.lastProcessedZxid, data };
    this.lastCommitZxid = snapshot.zxid;
    this.dispatch({ type: 'SNAP', snapshot });
    for (const txn of this.received.uncommitted) this.dispatch({ type: 'PROPOSAL', txn });
    this.dispatch({ type: 'NEWLEADER', epoch });
  }

  private processPacket(packet: LeaderPacket): void {
    const { serving, received } = this;
    switch (packet.type) {
      case PacketType.proposal:
        if (received.propose(packet.txn)) this.dispatch({ type: 'PROPOSAL', txn: packet.txn });
        return;
      case PacketType.commit:
        if (received.commit(packet.zxid) === null) return;
        this.lastCommitZxid = packet.zxid;
        this.dispatch({ type: 'COMMIT', zxid: packet.zxid });
        return;
      case PacketType.newLeader:
        this.dispatch({ type: 'NEWLEADER', epoch: packet.epoch });
        return;
      case PacketType.upToDate:
        this.dispatch({ type: 'UPTODATE' });
        return;
      case PacketType.ping:
        // Before the ACK of NEWLEADER, a leader expects nothing else.
        if (serving) this.sendPacket({ ...packet, sessions: serving.chain.drainTouchedSessions() });
        return;
      case PacketType.revalidate:
        serving?.syncs.add(this.lastCommitZxid, () => serving.chain.onRevalidateReply(packet.result));
        return;
      case PacketType.sync:
        serving?.syncs.add(this.lastCommitZxid, () => serving.chain.onSyncReply());
        return;
      default:
        throw unexpectedPacket(
          packet satisfies HandshakePacket | CommitAndActivatePacket | InformPacket | InformAndActivatePacket,
        );
    }
  }

  private dispatch(message: LeaderMessage): void {
    this.events.dispatch(() => this.follower.onMessage(message));
  }
}
