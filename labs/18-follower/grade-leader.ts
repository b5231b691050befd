/** A scripted leader. It answers the packets of its followers one at a time, when a check tells it to. */
import type { Buffer } from 'node:buffer';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { type SessionId, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import { decodePacket } from '#29-zab/channel/packet-codec.js';
import { PacketType, type RequestPacket, type RevalidatePacket } from '#29-zab/quorum-packets.js';
import { Fifo } from '#runtime/fifo.js';

/** All clients use this node. */
export const PATH = '/payout';

export type Upstream = RequestPacket | RevalidatePacket;
export type Downstream =
  | { readonly kind: 'commit'; readonly transaction: Transaction }
  | { readonly kind: 'sync' }
  | { readonly kind: 'revalidation'; readonly sessionId: SessionId; readonly isOpen: boolean };

/** The packets in flight between one follower and the leader. */
export class Link {
  readonly toLeader = new Fifo<Upstream>();
  toFollower = new Fifo<Downstream>();

  send(bytes: Buffer): Upstream {
    const packet = decodePacket(QuorumPacket.read(new BinaryInputArchive(bytes)), 'learner');
    if (packet.type !== PacketType.request && packet.type !== PacketType.revalidate)
      throw new Error(`the leader expects a REQUEST or a REVALIDATE, not packet type ${packet.type}`);
    this.toLeader.push(packet);
    return packet;
  }
}

export class ScriptedLeader {
  readonly history: Transaction[] = [];
  readonly closedSessions = new Set<SessionId>();
  /** The follower to which a session has last moved. */
  readonly owners = new Map<SessionId, Link>();
  /** The version of `PATH`. */
  version = 0;
  private readonly links: Link[] = [];

  connect(): Link {
    const link = new Link();
    this.links.push(link);
    return link;
  }

  /** @param rejects whether a write fails with BadVersion */
  process(link: Link, packet: Upstream, rejects: boolean): void {
    const { sessionId } = packet;
    if (packet.type === PacketType.revalidate) this.revalidate(link, sessionId);
    else if (packet.opcode === OpCode.sync) link.toFollower.push({ kind: 'sync' });
    else if (packet.opcode === OpCode.createSession)
      this.commit(sessionId, packet.xid, {
        type: OpCode.createSession,
        record: { timeOut: packet.body.readInt32BE() },
      });
    else if (this.closedSessions.has(sessionId)) this.reject(packet, ErrorCode.SessionExpired);
    else if (packet.opcode === OpCode.closeSession) this.closeSession(sessionId, packet.xid);
    else if ((this.owners.get(sessionId) ?? link) !== link) this.reject(packet, ErrorCode.SessionMoved);
    else if (rejects) this.reject(packet, ErrorCode.BadVersion);
    else this.write(sessionId, packet.xid);
  }

  write(sessionId: SessionId, xid: number): void {
    this.commit(sessionId, xid, { type: OpCode.setData, record: { path: PATH, data: null, version: ++this.version } });
  }

  /** @param xid 0 for an expiry */
  closeSession(sessionId: SessionId, xid: number): void {
    this.closedSessions.add(sessionId);
    this.commit(sessionId, xid, { type: OpCode.closeSession, record: { paths2Delete: [] } });
  }

  /** The reply needs no quorum, so it overtakes the transactions in flight. */
  private revalidate(link: Link, sessionId: SessionId): void {
    const isOpen = !this.closedSessions.has(sessionId);
    if (isOpen) this.owners.set(sessionId, link);
    const packets = link.toFollower.toArray();
    const position = packets.findLastIndex(({ kind }) => kind === 'revalidation') + 1;
    packets.splice(position, 0, { kind: 'revalidation', sessionId, isOpen });
    link.toFollower = new Fifo();
    for (const packet of packets) link.toFollower.push(packet);
  }

  private reject({ sessionId, xid }: RequestPacket, err: ErrorCode): void {
    this.commit(sessionId, xid, { type: OpCode.error, record: { err } });
  }

  private commit(clientId: SessionId, cxid: number, body: TxnBody): void {
    const next = zxid(0x1_0000_0001n + BigInt(this.history.length));
    const transaction = { header: { clientId, cxid, zxid: next, time: 0, type: body.type }, body, digest: null };
    this.history.push(transaction);
    for (const { toFollower } of this.links) toFollower.push({ kind: 'commit', transaction });
  }
}
