/**
 * Zoowalk only. The leader rejects a write that does not come from its session's owner, but it sees an observer master
 * and all its observers as one owner. So the master remembers through which of them each session was last resumed.
 *
 * Only the leader can fail a write. The master therefore closes the connection on which a late one arrives.
 */
import type { Buffer } from 'node:buffer';
import { hex, type SessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, hasTxnType } from '#06-network-protocol/txn.js';
import type { ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import type { LearnerProgress } from '#17-leader/learner-handler.js';
import { decodeRevalidateResult } from '#29-zab/packet-codec.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';

export class SessionRoutes {
  private readonly cnxns: Pick<ServerCnxnFactory, 'closeSession'>;
  /** The observer's ID, or null for this server. Only open sessions have an entry. */
  private readonly routes = new Map<SessionId, LearnerProgress['id'] | null>();

  constructor(cnxns: Pick<ServerCnxnFactory, 'closeSession'>) {
    this.cnxns = cnxns;
  }

  /**
   * Call this before a packet is forwarded to the leader.
   * @param observer null if the packet is for a client of this server
   * @throws {ChannelError} if it is a write of a session that has moved
   */
  check(packet: LearnerPacket, observer: LearnerProgress | null): void {
    const route = observer?.id ?? null;
    if (packet.type === PacketType.revalidate) {
      this.routes.set(packet.sessionId, route);
      if (route !== null) this.cnxns.closeSession(packet.sessionId);
    } else if (
      packet.type === PacketType.request &&
      packet.opcode !== OpCode.sync &&
      packet.opcode !== OpCode.closeSession
    ) {
      const current = this.routes.get(packet.sessionId);
      if (current !== undefined && current !== route)
        throw new ChannelError(
          `was disconnected to discard a late write of session 0x${hex(packet.sessionId)}, which has moved`,
        );
    }
  }

  onRevalidateReply(result: Buffer): void {
    const { sessionId, isOpen } = decodeRevalidateResult(result);
    if (!isOpen) this.routes.delete(sessionId);
  }

  onCommit({ bytes }: LoggedTxn): void {
    if (hasTxnType(bytes, OpCode.closeSession)) this.routes.delete(decodeTransaction(bytes).header.clientId);
  }
}
