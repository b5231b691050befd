/**
 * Pairs the requests in a transcript with their replies, and checks their order.
 *
 * The zxid in a reply is the last one that the server had applied; for a write, it is the write's own. The order of
 * execution can therefore be reconstructed from the replies alone, without inspecting the server.
 */
import type { ConnectResponse, ReplyHeader, RequestHeader } from '#05-jute/records/proto.js';
import { hex, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import type { OpCode } from '#06-network-protocol/opcodes.js';
import { isWrite } from '#12-request-processors/operations/operation-table.js';
import type { PacketEntry, TranscriptEntry } from '#simulator/cluster/server/transcript.js';

export interface Exchange {
  readonly session: SessionId;
  readonly opcode: OpCode;
  /** A write gets its own transaction, even if it fails. */
  readonly isWrite: boolean;
  /** The decoded request record; null if the operation has none. */
  readonly request: object | null;
  /** The decoded reply record; null if the operation has none, or failed. */
  readonly reply: object | null;
  readonly error: number;
  readonly zxid: Zxid;
  readonly sentMs: number;
  /** Null if the reply was sent but not delivered. */
  readonly repliedMs: number | null;
  /** The reply's transcript entry. */
  readonly entry: PacketEntry;
  /** The request and the reply on one line, for messages. */
  readonly text: string;
}

/** A reply that no correct server could have sent. */
export class ReplyViolation extends Error {
  override readonly name = 'ReplyViolation';
}

/**
 * All requests that were answered, in reply order. Pings are omitted.
 * @throws {ReplyViolation} if a reply does not match the oldest outstanding request
 */
export function extractExchanges(entries: readonly TranscriptEntry[]): Exchange[] {
  const exchanges: Exchange[] = [];
  const sessions = new Map<number, SessionId>();
  const pending = new Map<number, PacketEntry[]>();
  for (const entry of entries) {
    if (entry.kind !== 'packet') continue;
    const { packet, connection } = entry;
    if (packet.kind === 'undecodable') throw new ReplyViolation(`${entry.from} -> ${entry.to}: ${entry.text}`);
    if (packet.kind === 'connectResponse') {
      sessions.set(connection, (packet.details.record as ConnectResponse).sessionId);
      pending.set(connection, []);
    } else if (hasClientXid(packet.details.header)) {
      const requests = pending.get(connection) as PacketEntry[];
      if (packet.kind === 'request') requests.push(entry);
      else exchanges.push(exchange(requests.shift(), entry, sessions.get(connection) as SessionId));
    }
  }
  return exchanges;
}

/**
 * Checks that no two writes share a zxid, and that a request sent after another one was answered does not see an older
 * state. On a standalone server, this also holds for reads.
 * @throws {ReplyViolation}
 */
export function checkOrder(exchanges: readonly Exchange[]): void {
  const writes = new Map<Zxid, Exchange>();
  for (const exchange of exchanges) {
    if (!exchange.isWrite) continue;
    const other = writes.get(exchange.zxid);
    if (other) throw new ReplyViolation(`two writes have the same zxid: ${other.text}; ${exchange.text}`);
    writes.set(exchange.zxid, exchange);
  }
  const bySendTime = [...exchanges].sort((one, other) => one.sentMs - other.sentMs);
  const byReplyTime = exchanges.filter(hasReply).sort((one, other) => one.repliedMs - other.repliedMs);
  let next = 0;
  let newest: Exchange | null = null;
  for (const exchange of bySendTime) {
    for (
      let earlier = byReplyTime[next];
      earlier && earlier.repliedMs < exchange.sentMs;
      earlier = byReplyTime[++next]
    ) {
      if (newest === null || earlier.zxid > newest.zxid) newest = earlier;
    }
    if (newest === null || exchange.zxid > newest.zxid || (exchange.zxid === newest.zxid && !exchange.isWrite))
      continue;
    throw new ReplyViolation(
      `a later request saw an older state: ${exchange.text}; answered before it was sent: ${newest.text}`,
    );
  }
}

function hasReply(exchange: Exchange): exchange is Exchange & { readonly repliedMs: number } {
  return exchange.repliedMs !== null;
}

/** Watch events, pings and similar packets have negative xids. */
function hasClientXid(header: RequestHeader | ReplyHeader | null): boolean {
  return header !== null && header.xid > 0;
}

function exchange(request: PacketEntry | undefined, reply: PacketEntry, session: SessionId): Exchange {
  const { xid, err, zxid } = reply.packet.details.header as ReplyHeader;
  const requestHeader = request?.packet.details.header as RequestHeader | undefined;
  if (!request || requestHeader?.xid !== xid)
    throw new ReplyViolation(
      `${reply.from} -> ${reply.to}: ${reply.text}, but expected the reply to ${request?.text ?? 'nothing'}`,
    );
  const opcode = requestHeader.type as OpCode;
  return {
    session,
    opcode,
    isWrite: isWrite(opcode),
    request: request.packet.details.record,
    reply: reply.packet.details.record,
    error: err,
    zxid,
    sentMs: request.atMs,
    repliedMs: reply.arrivedMs,
    entry: reply,
    text: `0x${hex(session)} ${request.text} (${request.atMs} ms): ${reply.text} (${reply.arrivedMs} ms)`,
  };
}
