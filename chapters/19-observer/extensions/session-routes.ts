/**
 * Zoowalk only. The leader rejects a write that does not come from its session's owner, but it sees an observer master
 * and all its observers as one owner. So the master remembers through which of them each session was last resumed.
 *
 * A PING makes the other observers close the session's connection. Until one of them has echoed a later PING, its writes
 * are late, and must fail. Apache's observers keep the connection open, and their writes pass after that echo.
 */
import { Buffer } from 'node:buffer';
import { NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, hasTxnType } from '#06-network-protocol/transactions/txn.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { decodeRevalidateResult } from '#29-zab/channel/packet-codec.js';
import { type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';

/** The leader accepts these through any server. */
const HARMLESS_OPCODES: readonly number[] = [OpCode.sync, OpCode.createSession, OpCode.closeSession];
/** An observer waits for a transaction, which only the leader can make. Every leader rejects a delete of the empty path. */
const FAILING_WRITE = { opcode: OpCode.delete, body: Buffer.alloc(8) };

/** An observer's ID, or null for this server. */
type Route = ServerId | null;

interface Master {
  /** @returns the zxid in the PING that tells the observers */
  disconnectClient(id: SessionId, except?: Route): Zxid;
}

export class SessionRoutes {
  private readonly master: Master;
  /** Only open sessions have an entry. */
  private readonly moves = new Map<SessionId, { readonly route: Route; readonly pingZxid: Zxid }>();
  /** The zxid in each connected observer's last PING reply. */
  readonly echoedZxids = new Map<ServerId, Zxid>();

  constructor(master: Master) {
    this.master = master;
  }

  /** @returns what to forward to the leader: the same packet, unless it is an observer's late write */
  check(packet: LearnerPacket, route: Route): LearnerPacket {
    if (packet.type === PacketType.revalidate)
      this.moves.set(packet.sessionId, { route, pingZxid: this.master.disconnectClient(packet.sessionId, route) });
    if (packet.type !== PacketType.request || route === null || HARMLESS_OPCODES.includes(packet.opcode)) return packet;
    const move = this.moves.get(packet.sessionId);
    if (!move || move.route === route || (this.echoedZxids.get(route) ?? NO_ZXID) > move.pingZxid) return packet;
    // The new connection may use the same xid, and must not take this failure for its own result.
    this.master.disconnectClient(packet.sessionId);
    return { ...packet, ...FAILING_WRITE };
  }

  onRevalidateReply(result: Buffer): void {
    const { sessionId, isOpen } = decodeRevalidateResult(result);
    if (!isOpen) this.moves.delete(sessionId);
  }

  onCommit({ bytes }: LoggedTxn): void {
    if (hasTxnType(bytes, OpCode.closeSession)) this.moves.delete(decodeTransaction(bytes).header.clientId);
  }
}
