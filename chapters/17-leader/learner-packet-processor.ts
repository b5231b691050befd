/**
 * What learners ask of the leader in the name of their clients: to write, to be told when they know all, whether a session
 * is open. And what they tell it: which clients live.
 *
 * @apache server.quorum.LearnerHandler#run
 */
import type { Buffer } from 'node:buffer';
import type { Clock } from '#00-introduction/world.js';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { serverIdOf } from '#09-session-creation/session-handshake.js';
import { decodeRequest, unimplementedWrite } from '#12-request-processors/operations/operation-table.js';
import { closeSession, createSession } from '#12-request-processors/operations/session.js';
import type { Request } from '#12-request-processors/request.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import type { LeaderZooKeeperServer } from '#17-leader/leader-zookeeper-server.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import type { MemberMetrics } from '#29-zab/member/member-metrics.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { encodePacket, PacketType } from '#29-zab/quorum-packets.js';
import { NO_BYTES } from '#runtime/no-bytes.js';

/** A learner that takes part. */
export interface LearnerLink {
  readonly id: ServerId;
  send(packet: Uint8Array): void;
}

export class LearnerPacketProcessor {
  private readonly leaderServer: LeaderZooKeeperServer;
  private readonly clock: Clock;
  private readonly metrics: MemberMetrics;
  /** Whether a session that the leader does not know may be open all the same. */
  private readonly isForeignLocalSession: (id: SessionId) => boolean;

  constructor(leaderServer: LeaderZooKeeperServer, { id: leaderId, quorumConfig, world, metrics }: EnsembleMember) {
    this.metrics = metrics;
    this.leaderServer = leaderServer;
    this.clock = world.clock;
    // Another server's local session: that server sees to it.
    const leaderIdByte = Number(BigInt.asUintN(8, leaderId));
    this.isForeignLocalSession = (id) => quorumConfig.localSessionsEnabled && serverIdOf(id) !== leaderIdByte;
  }

  /** @throws {ChannelError | ArchiveError} what no learner sends */
  processPacket(learner: LearnerLink, packet: QuorumPacket): void {
    const { type, zxid: packetZxid, data } = packet;
    if (type === PacketType.ack) this.leaderServer.processAck(learner.id, packetZxid);
    else if (type === PacketType.ping) {
      this.touchSessions(data ?? NO_BYTES);
      this.leaderServer.proposals.onPingReply(learner.id, packetZxid);
    } else if (type === PacketType.request) this.submitLearnerRequest(learner, packet);
    else if (type === PacketType.revalidate) this.revalidateSession(learner, data ?? NO_BYTES);
    else throw new ChannelError(`has sent a packet of type ${type}, which is none of a learner's`);
  }

  private touchSessions(data: Buffer): void {
    const archive = new BinaryInputArchive(data);
    const { sessions } = this.leaderServer.chain;
    while (archive.remainingBytes > 0) {
      const session = sessions.get(sessionId(archive.readLong()));
      const timeoutMs = archive.readInt();
      if (!session) continue;
      session.timeoutMs = timeoutMs;
      sessions.touch(session);
    }
  }

  private revalidateSession(learner: LearnerLink, data: Buffer): void {
    this.metrics.sessionsRevalidated++;
    const archive = new BinaryInputArchive(data);
    const id = sessionId(archive.readLong());
    const timeoutMs = archive.readInt();
    const session = this.leaderServer.chain.findSession(id);
    const isOpen = session !== undefined && !session.isClosing;
    if (isOpen) this.leaderServer.chain.onSessionMoved(session, timeoutMs, learner.id);
    const reply = new BinaryOutputArchive(9);
    reply.writeLong(id);
    reply.writeBoolean(isOpen);
    learner.send(encodePacket(PacketType.revalidate, zxid(-1n), reply.bytes()));
  }

  private submitLearnerRequest(learner: LearnerLink, { data, authinfo }: QuorumPacket): void {
    const bytes = data ?? NO_BYTES;
    const archive = new BinaryInputArchive(bytes, 0, bytes.length, bytes.length);
    const id = sessionId(archive.readLong());
    const xid = archive.readInt();
    const opcode = archive.readInt();
    if (opcode === OpCode.sync) {
      this.leaderServer.readBarrier(() => learner.send(encodePacket(PacketType.sync, zxid(0n))));
      return;
    }
    const request: Request = {
      requester: null,
      identities: authinfo ?? [],
      xid,
      owner: learner.id,
      raw: null,
      receivedMs: this.clock.monotonicMs(),
      largeBytes: 0,
      awaitsCommit: true,
      txn: null,
      ...this.decodeLearnerRequest(learner.id, id, opcode, archive),
    };
    this.leaderServer.chain.submit(request);
  }

  private decodeLearnerRequest(
    owner: ServerId,
    id: SessionId,
    opcode: number,
    archive: BinaryInputArchive,
  ): Pick<Request, 'session' | 'operation' | 'record'> {
    const { sessions } = this.leaderServer.chain;
    if (opcode === OpCode.createSession) {
      const session = sessions.track(id, archive.readInt());
      session.owner = owner;
      return { session, operation: createSession, record: null };
    }
    const session = sessions.get(id) ?? { id, timeoutMs: 0, isClosing: !this.isForeignLocalSession(id), owner };
    if (opcode === OpCode.closeSession) return { session, operation: closeSession, record: null };
    const decoded = decodeRequest(opcode, archive);
    // It must get its number all the same: the learner waits for it before it goes on.
    if (decoded?.operation.kind !== 'write') return { session, operation: unimplementedWrite, record: null };
    return { session, ...decoded };
  }
}
