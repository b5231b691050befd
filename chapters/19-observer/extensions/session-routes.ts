/**
 * Zoowalk only. The leader rejects a write that does not come from its session's owner, but it sees an observer master
 * and all its observers as one owner. So the master remembers through which of them each session was last resumed.
 *
 * Only the leader can fail a write. The master therefore disconnects an observer that forwards a late one.
 */
import type { Buffer } from 'node:buffer';
import { hex, type SessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, hasTxnType } from '#06-network-protocol/transactions/txn.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { decodeRevalidateResult } from '#29-zab/channel/packet-codec.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';

/** The leader accepts these through any server. */
const HARMLESS_OPCODES: readonly number[] = [OpCode.sync, OpCode.closeSession];

export class SessionRoutes {
  private readonly disconnectClient: (id: SessionId) => void;
  /** The observer's ID, or null for this server. Only open sessions have an entry. */
  private readonly routes = new Map<SessionId, ServerId | null>();

  /** @param disconnectClient closes a session's connection to this server, so that no late write comes from there */
  constructor(disconnectClient: (id: SessionId) => void) {
    this.disconnectClient = disconnectClient;
  }

  /**
   * Call this before a packet is forwarded to the leader.
   * @param route the observer that sent it; null if it is for a client of this server
   * @throws {ChannelError} if an observer has sent a write of a session that has moved
   */
  check(packet: LearnerPacket, route: ServerId | null): void {
    if (packet.type === PacketType.revalidate) {
      this.routes.set(packet.sessionId, route);
      if (route !== null) this.disconnectClient(packet.sessionId);
    }
    if (packet.type !== PacketType.request || route === null || HARMLESS_OPCODES.includes(packet.opcode)) return;
    const current = this.routes.get(packet.sessionId);
    if (current !== undefined && current !== route)
      throw new ChannelError(`forwarded a late write of session 0x${hex(packet.sessionId)}, which has moved`);
  }

  onRevalidateReply(result: Buffer): void {
    const { sessionId, isOpen } = decodeRevalidateResult(result);
    if (!isOpen) this.routes.delete(sessionId);
  }

  onCommit({ bytes }: LoggedTxn): void {
    if (hasTxnType(bytes, OpCode.closeSession)) this.routes.delete(decodeTransaction(bytes).header.clientId);
  }
}
