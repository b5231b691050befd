/**
 * Hosts the capstone's leader in a real server. It accepts followers, detects failures and processes client requests, and
 * leaves every decision of the protocol to the state machine. It supports neither observers nor reconfiguration.
 */
import type { Connection, Timer } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { acceptClaim } from '#15-fast-leader-election/connections/peer-identity.js';
import { LeaderZooKeeperServer, type LearnerSet } from '#17-leader/leader-zookeeper-server.js';
import { leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import { Leadership } from '#17-leader/lifecycle/leadership.js';
import { listenForLearners } from '#17-leader/lifecycle/learner-cnx-acceptor.js';
import { decodePacket, decodeSessions, unexpectedPacket } from '#29-zab/channel/packet-codec.js';
import { ChannelError, QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { epochZxid, type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';
import { EventQueue } from '#33-outlook/capstone/event-queue.js';
import { FollowerConnection } from '#33-outlook/capstone/follower-connection.js';
import { HostedProposals } from '#33-outlook/capstone/hosted-proposals.js';
import type { LeaderHost, LeaderStorage, ServerId, Zab, ZabLeader, Zxid } from '#33-outlook/capstone/zab-api.js';

/** Enough for a forwarded request, or a PING reply with a million sessions. */
const MAX_PACKET_BYTES = 0x100_0000;
const MAX_CONNECTIONS = 100;

export class LeaderRole implements Role {
  private readonly member: EnsembleMember;
  private readonly zab: Zab;
  private readonly events = new EventQueue((error) => this.leadership.fail(error));
  private readonly channels = new Set<QuorumChannel>();
  private readonly followers = new Map<ServerId, FollowerConnection>();
  private readonly leadership: Leadership;
  private leader!: ZabLeader;
  /** Null until the state machine calls `serve`. */
  private server: LeaderZooKeeperServer | null = null;
  private proposals: HostedProposals | null = null;
  private timer: Timer | null = null;

  constructor(member: EnsembleMember, zab: Zab) {
    this.member = member;
    this.zab = zab;
    this.leadership = new Leadership(member);
  }

  async run(): Promise<void> {
    const { member } = this;
    const { database, epochs, world } = member;
    const listeners = await listenForLearners(member, (connection) => this.accept(connection));
    try {
      this.timer = world.clock.schedule(leaderTimeouts(this.member).initLimitMs, () =>
        this.stepDown('no quorum has synchronized within initLimit'),
      );
      this.events.dispatch(() => {
        this.leader = this.zab.createLeader(this.createHost());
      });
      await this.leadership.ended;
    } finally {
      this.stop();
      this.timer?.cancel();
      this.server?.stop();
      for (const channel of this.channels) channel.close();
      await Promise.all(listeners.map((listener) => listener.close()));
      await database.applyUncommitted(this.proposals?.outstandingProposals ?? []);
      epochs.advanceToZxid(database.lastAppendedZxid);
    }
  }

  stop(): void {
    this.events.close();
    this.leadership.end();
  }

  private stepDown(reason: string): void {
    this.events.close();
    this.leadership.stepDown(reason);
  }

  // ----------------------------------------------------------------------------------------------------- the host

  private createHost(): LeaderHost {
    const { id, verifier, database } = this.member;
    return {
      id,
      storage: this.createStorage(),
      isQuorum: (ids) => verifier.containsQuorum(new Set(ids)),
      send: (to, message) => this.unlessEnded(() => this.followers.get(to)?.send(message)),
      takeSnapshot: () => ({ zxid: database.tree.lastProcessedZxid }),
      disconnect: (followerId, reason) => this.disconnect(followerId, reason),
      deliver: (zxid) => this.unlessEnded(() => this.deliver(zxid)),
      serve: () => this.unlessEnded(() => this.serve()),
      stepDown: (reason) => this.stepDown(reason),
    };
  }

  /** The log is the part of the history that the database keeps in memory. */
  private createStorage(): LeaderStorage {
    const { database, epochs } = this.member;
    const outstanding = (): LeaderStorage['log'] => this.proposals?.outstandingProposals ?? [];
    return {
      get acceptedEpoch() {
        return epochs.accepted;
      },
      get currentEpoch() {
        return epochs.current;
      },
      get lastZxid() {
        return database.lastAppendedZxid;
      },
      get snapshotZxid() {
        return database.committedLog.first?.zxid ?? database.tree.lastProcessedZxid;
      },
      get log() {
        return [...database.committedLog.toArray().slice(1), ...outstanding()];
      },
      setAcceptedEpoch: (epoch) => this.unlessEnded(() => epochs.setAccepted(epoch)),
      setCurrentEpoch: (epoch) => this.unlessEnded(() => epochs.setCurrent(epoch)),
    };
  }

  private unlessEnded(effect: () => void): void {
    if (!this.leadership.hasEnded) effect();
  }

  private deliver(zxid: Zxid): void {
    const { database, epochs } = this.member;
    const { lastProcessedZxid } = database.tree;
    const previousZxid = epochOf(lastProcessedZxid) === epochs.current ? lastProcessedZxid : epochZxid(epochs.current);
    if (this.proposals === null || zxid !== previousZxid + 1n || zxid > database.lastAppendedZxid)
      throw new Error(`deliver(0x${hex(zxid)}): that is not the oldest undelivered transaction`);
    this.proposals.deliver(zxid);
  }

  private serve(): void {
    const { member, events } = this;
    const epoch = member.epochs.current;
    if (this.server !== null) throw new Error('serve() was called twice');
    const server = new LeaderZooKeeperServer({
      member,
      epoch,
      learners: this.createLearnerSet(),
      expiryHorizonMs: (nowMs) => nowMs,
      leadership: { stepDown: (reason) => this.stepDown(reason), fail: (error) => this.leadership.fail(error) },
      createProposals: (sink) => {
        this.proposals = new HostedProposals(member, sink, {
          onRequest: (txn) => events.dispatch(() => this.leader.onRequest(txn)),
          onDurable: (zxid) => events.dispatch(() => this.leader.onDurable(zxid)),
        });
        return this.proposals;
      },
    });
    this.server = server;
    member.onEpochEstablished(epoch);
    server.zkServer.start();
    member.world.log.info(`serving clients as the leader, in epoch ${epoch}`);
    this.timer?.cancel();
    this.scheduleHeartbeat(server);
  }

  // ---------------------------------------------------------------------------------------------------- followers

  private accept(connection: Connection): void {
    const channel = new QuorumChannel(this.member.world.clock);
    channel.attach(connection);
    this.channels.add(channel);
    if (this.leadership.hasEnded || this.channels.size > MAX_CONNECTIONS) channel.close();
    this.readFrom(connection, channel).catch((error) => {
      this.channels.delete(channel);
      channel.close();
      if (!(error instanceof ChannelError)) this.leadership.fail(error);
      for (const [id, follower] of this.followers) if (follower.channel === channel) this.disconnect(id, error.message);
    });
  }

  /** Never resolves. @throws {ChannelError} (as a rejection) why the connection has ended */
  private async readFrom(connection: Connection, channel: QuorumChannel): Promise<void> {
    const { verifier } = this.member;
    channel.setReadTimeoutMs(leaderTimeouts(this.member).initLimitMs);
    const first = decodePacket(await channel.readPacket(), 'learner');
    if (first.type !== PacketType.followerInfo) throw unexpectedPacket(first, PacketType.followerInfo);
    const id = first.info?.serverId;
    if (id === undefined || !verifier.allMembers.has(id) || !acceptClaim(connection, id))
      throw new ChannelError('is not a member of the ensemble');
    this.disconnect(id, 'opened a new connection');
    const follower = new FollowerConnection(channel, this.member);
    this.followers.set(id, follower);
    channel.setMaxPacketBytes(MAX_PACKET_BYTES);
    this.events.dispatch(() => this.leader.onMessage(id, { type: 'FOLLOWERINFO', acceptedEpoch: first.acceptedEpoch }));
    await channel.readPackets(
      (record) => this.processPacket(id, follower, decodePacket(record, 'learner')),
      () => this.server?.zkServer.onBatchDone(),
    );
  }

  private processPacket(id: ServerId, follower: FollowerConnection, packet: LearnerPacket): void {
    const { server, member } = this;
    if (packet.type === PacketType.ackEpoch || packet.type === PacketType.ack) {
      const { isSynced } = follower;
      const messages = follower.toMessages(packet);
      if (follower.isSynced !== isSynced) follower.channel.setReadTimeoutMs(leaderTimeouts(member).syncLimitMs);
      for (const message of messages) {
        if (this.followers.get(id) === follower) this.events.dispatch(() => this.leader.onMessage(id, message));
      }
    } else if (server === null || this.leadership.hasEnded) {
      throw unexpectedPacket(packet);
    } else if (packet.type === PacketType.request) {
      if (packet.opcode !== OpCode.sync) server.submitLearnerRequest(id, packet);
      else server.readBarrier(() => follower.sendAfterCommits({ type: PacketType.sync }));
    } else if (packet.type === PacketType.ping) {
      server.sessions.touchSessions(decodeSessions(packet.sessions));
      server.proposals.onPingReply(id, packet.zxid);
    } else if (packet.type === PacketType.revalidate) {
      server.sessions.revalidateSession(id, packet, (result) =>
        follower.sendAfterCommits({ type: packet.type, result }),
      );
    } else throw unexpectedPacket(packet);
  }

  private disconnect(id: ServerId, reason: string): void {
    const follower = this.followers.get(id);
    if (follower === undefined || this.leadership.hasEnded) return;
    this.followers.delete(id);
    follower.channel.close();
    this.member.world.log.warn(`server ${id} is disconnected: ${reason}`);
    this.events.dispatch(() => this.leader.onDisconnect(id));
  }

  private get syncedFollowers(): [ServerId, FollowerConnection][] {
    return [...this.followers].filter(([, { isSynced }]) => isSynced);
  }

  /** Pings the followers twice per tick, and steps down unless a quorum of them is still connected. */
  private scheduleHeartbeat(server: LeaderZooKeeperServer): void {
    const { id, verifier, world } = this.member;
    this.timer = world.clock.schedule(leaderTimeouts(this.member).pingIntervalMs, () => {
      const synced = this.syncedFollowers;
      for (const [, follower] of synced)
        follower.sendPacket({ type: PacketType.ping, zxid: server.proposals.pingZxid });
      if (verifier.containsQuorum(new Set([id, ...synced.map(([each]) => each)]))) this.scheduleHeartbeat(server);
      else this.stepDown('lost the quorum');
    });
  }

  private createLearnerSet(): LearnerSet {
    const synced = (): LeaderRole['syncedFollowers'] => this.syncedFollowers;
    return {
      sendToFollowers: (packet) => {
        for (const [, { channel }] of synced()) channel.send(packet);
      },
      sendToObservers: () => {},
      observerStats: [],
      get synced() {
        return synced().map(([id]) => ({ id, isFollower: true }));
      },
    };
  }
}
