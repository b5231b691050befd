/**
 * Checks ZooKeeper's guarantees to clients, whichever servers they use and whatever happens to those. It compares the
 * traffic between clients and servers with the committed history:
 *
 * - `no-acknowledged-write-is-lost`: an acknowledged write is committed, with the zxid in its reply.
 * - `replies-belong-to-their-requests`: that transaction came from this request, and not from another with the same xid.
 * - `writes-commit-in-the-order-sent`: FIFO client order, across connections, and for unanswered writes too.
 * - `reads-follow-earlier-writes`: the same order for a read, even if it is sent on a new connection.
 * - `writes-are-linearizable`: a write that is sent after another was acknowledged, to any client, commits after it.
 * - `reads-return-committed-data`: a read returns the znode as of the zxid in its reply.
 * - `read-your-writes` and `monotonic-reads`, even after it moves to another server.
 * - `reads-after-sync-are-up-to-date`: it sees every write that was acknowledged, to any client, before the sync was
 *   sent.
 * - `no-watch-is-lost`: a client gets the watch event for a change before it can read the changed znode or its children.
 *
 * A server in read-only mode promises none of this, only that it refuses writes (`read-only-servers-refuse-writes`).
 */
import type { Buffer } from 'node:buffer';
import type { ConnectRequest, ConnectResponse, WatcherEvent } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { EventType } from '#06-network-protocol/event-types.js';
import { hex, NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { type CommittedHistory, childrenKey } from '#simulator/checkers/committed-history.js';
import { checkWriteOrder, isResultOf } from '#simulator/checkers/write-order.js';
import type { Violation } from '#simulator/checkers/zab-checker.js';
import { type Exchange, extractExchanges } from '#simulator/cluster/server/exchanges.js';
import type { PacketEntry, TranscriptEntry } from '#simulator/cluster/server/transcript.js';

/**
 * @param entries the traffic between all clients and servers
 * @param history everything that was committed
 * @returns the first violation; null if there is none
 */
export function checkSessions(entries: readonly TranscriptEntry[], history: CommittedHistory): Violation | null {
  const exchanges = extractExchanges(entries).filter(isCompleted).filter(isReplicated);
  const exchangeByReply = new Map(exchanges.map((exchange) => [exchange.entry, exchange]));
  const latestWriteBefore = indexCompletedWrites(exchanges.filter(({ error }) => error !== ErrorCode.NotReadOnly));
  const sessions = new Map<SessionId, SessionView>();
  const handshakes = new Map<number, ConnectRequest>();
  /** Null for a connection to a read-only server. */
  const connections = new Map<number, SessionView | null>();
  for (const entry of entries) {
    if (entry.kind !== 'packet' || entry.arrivedMs === null) continue;
    const { packet, connection } = entry;
    if (packet.kind === 'connectRequest') handshakes.set(connection, packet.details.record as ConnectRequest);
    else if (packet.kind === 'connectResponse') {
      const { sessionId, readOnly } = packet.details.record as ConnectResponse;
      // A new process that resumes a session has seen nothing, and has no watches.
      if (readOnly || handshakes.get(connection)?.lastZxidSeen === NO_ZXID) sessions.delete(sessionId);
      const view = sessions.get(sessionId) ?? new SessionView(history);
      sessions.set(sessionId, view);
      connections.set(connection, readOnly ? null : view);
    } else if (packet.kind === 'event') connections.get(connection)?.onWatchEvent(entry);
    const exchange = exchangeByReply.get(entry);
    if (exchange === undefined) continue;
    const view = connections.get(connection);
    const violation = view
      ? (checkRealTimeOrder(exchange, latestWriteBefore) ?? view.checkReply(exchange))
      : checkReadOnlyReply(exchange);
    if (violation) return { ...violation, atMs: entry.arrivedMs };
  }
  return checkWriteOrder(entries, history);
}

const checkReadOnlyReply = (exchange: Exchange): Violation | null =>
  exchange.isWrite && exchange.error === ErrorCode.OK
    ? { invariant: 'read-only-servers-refuse-writes', details: formatExchange(exchange) }
    : null;

type CompletedExchange = Exchange & { readonly repliedMs: number };

const isCompleted = (exchange: Exchange): exchange is CompletedExchange => exchange.repliedMs !== null;

/** A throttled request takes no transaction. Nor does closing a local session, which a client cannot tell from another. */
const isReplicated = ({ opcode, error }: Exchange): boolean =>
  opcode !== OpCode.closeSession && error !== ErrorCode.ThrottledOp;

/** Checks that a write or a sync is ordered after every write that was acknowledged before it was sent. */
function checkRealTimeOrder(exchange: Exchange, latestWriteBefore: (ms: number) => Exchange | null): Violation | null {
  const isSync = exchange.opcode === OpCode.sync && exchange.error === ErrorCode.OK;
  if (!exchange.isWrite && !isSync) return null;
  const precedingWrite = latestWriteBefore(exchange.sentMs);
  if (
    precedingWrite === null ||
    precedingWrite.zxid < exchange.zxid ||
    (isSync && precedingWrite.zxid === exchange.zxid)
  )
    return null;
  return {
    invariant: isSync ? 'reads-after-sync-are-up-to-date' : 'writes-are-linearizable',
    details: `${formatExchange(exchange)}, although this write was acknowledged before it was sent: ${formatExchange(precedingWrite)}`,
  };
}

/** @returns a function that finds the write with the highest zxid among those acknowledged before a given time */
function indexCompletedWrites(exchanges: readonly CompletedExchange[]): (ms: number) => Exchange | null {
  const latestWrites: { readonly repliedMs: number; readonly write: Exchange }[] = [];
  for (const write of exchanges.filter(({ isWrite }) => isWrite).sort((a, b) => a.repliedMs - b.repliedMs)) {
    const last = latestWrites.at(-1)?.write;
    if (!last || write.zxid > last.zxid) latestWrites.push({ repliedMs: write.repliedMs, write });
  }
  return (ms) => {
    let [low, high] = [0, latestWrites.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((latestWrites[middle]?.repliedMs ?? ms) < ms) low = middle + 1;
      else high = middle;
    }
    return latestWrites[low - 1]?.write ?? null;
  };
}

/** What the client of a session has observed, across all its connections. */
class SessionView {
  private readonly history: CommittedHistory;
  private lastSeenZxid: Zxid = NO_ZXID;
  private lastWrittenZxid: Zxid = NO_ZXID;
  /** The watched paths, each with the zxid at which the watch was set. */
  private readonly watches = new Map<string, Zxid>();

  constructor(history: CommittedHistory) {
    this.history = history;
  }

  onWatchEvent({ packet }: PacketEntry): void {
    const { type, path } = packet.details.record as WatcherEvent;
    if (type !== EventType.NodeChildrenChanged) this.watches.delete(path ?? '');
    if (type === EventType.NodeChildrenChanged || type === EventType.NodeDeleted)
      this.watches.delete(childrenKey(path ?? ''));
  }

  checkReply(exchange: Exchange): Violation | null {
    const invariant = exchange.isWrite ? this.checkWrite(exchange) : this.checkRead(exchange);
    const violatedInvariant = invariant ?? this.checkSessionOrder(exchange);
    if (violatedInvariant)
      return {
        invariant: violatedInvariant,
        details: `${formatExchange(exchange)}; the client had already seen ${formatZxid(this.lastSeenZxid)}`,
      };
    this.lastSeenZxid = exchange.zxid;
    if (exchange.isWrite) this.lastWrittenZxid = exchange.zxid;
    const { path, watch } = (exchange.request ?? {}) as { path?: string; watch?: boolean };
    if (watch && path && exchange.error === ErrorCode.OK)
      this.watches.set(exchange.opcode === OpCode.getChildren2 ? childrenKey(path) : path, exchange.zxid);
    return null;
  }

  private checkSessionOrder({ zxid }: Exchange): string | null {
    if (zxid < this.lastWrittenZxid) return 'read-your-writes';
    if (zxid < this.lastSeenZxid) return 'monotonic-reads';
    for (const [path, watchZxid] of this.watches) {
      const changeZxid = this.history.nextChangeZxid(path, watchZxid);
      if (changeZxid !== null && changeZxid <= zxid) return 'no-watch-is-lost';
    }
    return null;
  }

  private checkWrite({ session, zxid, entry, request }: Exchange): string | null {
    const transaction = this.history.at(zxid);
    if (transaction?.header.clientId !== session || transaction.header.cxid !== entry.packet.details.header?.xid)
      return 'no-acknowledged-write-is-lost';
    return isResultOf(transaction, request) ? null : 'replies-belong-to-their-requests';
  }

  private checkRead({ opcode, request, reply, error, zxid }: Exchange): string | null {
    if (opcode !== OpCode.getData) return null;
    const state = this.history.nodeAt((request as { path: string }).path, zxid);
    const response = reply as { data: Buffer | null; stat: { mzxid: Zxid } } | null;
    const matchesHistory =
      error === ErrorCode.NoNode || response === null
        ? state?.data === undefined
        : state?.zxid === response.stat.mzxid && String(state.data) === String(response.data);
    return matchesHistory ? null : 'reads-return-committed-data';
  }
}

const formatZxid = (zxid: Zxid): string => `0x${hex(zxid)}`;
const formatExchange = (exchange: Exchange): string => `${exchange.text}, at ${formatZxid(exchange.zxid)}`;
