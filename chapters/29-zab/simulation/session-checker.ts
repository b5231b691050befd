/**
 * What clients may rely on, whichever servers they speak to and whatever becomes of these. It is judged by what passed
 * between clients and servers, and by what was committed:
 *
 * - `no-acknowledged-write-is-lost`: a write that was answered is committed, with the number that the answer tells.
 * - `writes-are-linearizable`: a write that is sent after another one was answered, to anybody, is committed later.
 * - `a-read-tells-what-was-committed`: a read finds the node as it was at the moment that the answer tells.
 * - `a-session-sees-its-own-writes`, also on another server, and after it, `a-session-never-goes-back-in-time`.
 * - `a-read-after-sync-is-up-to-date`: it finds all that was acknowledged, to anybody, before the sync was asked for.
 * - `no-watch-is-lost`: who watches a node hears that it has changed before he can read what it has become.
 */
import type { Buffer } from 'node:buffer';
import type { ConnectResponse, WatcherEvent } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hex, NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { CommittedHistory } from '#29-zab/simulation/committed-history.js';
import type { Breach } from '#29-zab/simulation/zab-checker.js';
import { type Exchange, exchangesOf } from '#simulator/cluster/server/exchanges.js';
import type { PacketEntry, TranscriptEntry } from '#simulator/cluster/server/transcript.js';

/**
 * @param entries all that clients and servers have said
 * @param history all that was committed
 * @returns the first promise that was not kept; null when all were
 */
export function checkSessions(entries: readonly TranscriptEntry[], history: CommittedHistory): Breach | null {
  const exchanges = exchangesOf(entries).filter(isAnswered);
  const byReply = new Map(exchanges.map((exchange) => [exchange.entry, exchange]));
  const newestBefore = newestWriteAnsweredBefore(exchanges);
  const sessions = new Map<SessionId, SessionView>();
  const connections = new Map<number, SessionView>();
  for (const entry of entries) {
    if (entry.kind !== 'packet' || entry.arrivedMs === null) continue;
    if (entry.packet.kind === 'connectResponse') {
      const { sessionId } = entry.packet.details.record as ConnectResponse;
      const view = sessions.get(sessionId) ?? new SessionView(history);
      sessions.set(sessionId, view);
      connections.set(entry.connection, view);
    } else if (entry.packet.kind === 'event') connections.get(entry.connection)?.hears(entry);
    const exchange = byReply.get(entry);
    const breach =
      exchange && (checkOrder(exchange, newestBefore) ?? connections.get(entry.connection)?.reads(exchange));
    if (breach) return { ...breach, atMs: entry.arrivedMs };
  }
  return null;
}

type Answered = Exchange & { readonly answeredMs: number };

const isAnswered = (exchange: Exchange): exchange is Answered => exchange.answeredMs !== null;

/** What is asked of a write or a sync because of what others were told before. */
function checkOrder(exchange: Exchange, newestBefore: (ms: number) => Exchange | null): Breach | null {
  const isSync = exchange.opcode === OpCode.sync && exchange.error === ErrorCode.OK;
  if (!exchange.isWrite && !isSync) return null;
  const before = newestBefore(exchange.sentMs);
  if (before === null || before.zxid < exchange.zxid || (isSync && before.zxid === exchange.zxid)) return null;
  return {
    promise: isSync ? 'a-read-after-sync-is-up-to-date' : 'writes-are-linearizable',
    story: `${textOf(exchange)}, though before it was sent there was an answer: ${textOf(before)}`,
  };
}

/** @returns finds, of all writes that were answered before a time, the one that was committed last */
function newestWriteAnsweredBefore(exchanges: readonly Answered[]): (ms: number) => Exchange | null {
  const newest: { readonly answeredMs: number; readonly write: Exchange }[] = [];
  for (const write of exchanges.filter(({ isWrite }) => isWrite).sort((a, b) => a.answeredMs - b.answeredMs)) {
    const last = newest.at(-1)?.write;
    if (!last || write.zxid > last.zxid) newest.push({ answeredMs: write.answeredMs, write });
  }
  return (ms) => {
    let [low, high] = [0, newest.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((newest[middle]?.answeredMs ?? ms) < ms) low = middle + 1;
      else high = middle;
    }
    return newest[low - 1]?.write ?? null;
  };
}

/** What the client of a session knows, over all its connections. */
class SessionView {
  private readonly history: CommittedHistory;
  private lastSeen: Zxid = NO_ZXID;
  private lastWritten: Zxid = NO_ZXID;
  /** The nodes that it watches, and since when. */
  private readonly watches = new Map<string, Zxid>();

  constructor(history: CommittedHistory) {
    this.history = history;
  }

  hears({ packet }: PacketEntry): void {
    this.watches.delete((packet.details.record as WatcherEvent).path ?? '');
  }

  reads(exchange: Exchange): Breach | null {
    const promise = exchange.isWrite ? this.brokenByWrite(exchange) : this.brokenByRead(exchange);
    const broken = promise ?? this.brokenByOrder(exchange);
    if (broken)
      return { promise: broken, story: `${textOf(exchange)}; before it the client knew ${text(this.lastSeen)}` };
    this.lastSeen = exchange.zxid;
    if (exchange.isWrite) this.lastWritten = exchange.zxid;
    const { path, watch } = (exchange.request ?? {}) as { path?: string; watch?: boolean };
    if (watch && path && exchange.error === ErrorCode.OK) this.watches.set(path, exchange.zxid);
    return null;
  }

  private brokenByOrder({ zxid }: Exchange): string | null {
    if (zxid < this.lastWritten) return 'a-session-sees-its-own-writes';
    if (zxid < this.lastSeen) return 'a-session-never-goes-back-in-time';
    for (const [path, since] of this.watches) {
      const changed = this.history.nextChange(path, since);
      if (changed !== null && changed <= zxid) return 'no-watch-is-lost';
    }
    return null;
  }

  private brokenByWrite({ session, zxid, entry }: Exchange): string | null {
    const header = this.history.at(zxid)?.header;
    const isThere = header?.clientId === session && header.cxid === entry.packet.details.header?.xid;
    return isThere ? null : 'no-acknowledged-write-is-lost';
  }

  private brokenByRead({ opcode, request, reply, error, zxid }: Exchange): string | null {
    if (opcode !== OpCode.getData) return null;
    const state = this.history.nodeAt((request as { path: string }).path, zxid);
    const found = reply as { data: Buffer | null; stat: { mzxid: Zxid } } | null;
    const isSame =
      error === ErrorCode.NoNode || found === null
        ? state?.data === undefined
        : state?.zxid === found.stat.mzxid && String(state.data) === String(found.data);
    return isSame ? null : 'a-read-tells-what-was-committed';
  }
}

const text = (zxid: Zxid): string => `0x${hex(zxid)}`;
const textOf = (exchange: Exchange): string => `${exchange.text}, at ${text(exchange.zxid)}`;
