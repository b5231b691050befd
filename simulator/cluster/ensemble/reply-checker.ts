/**
 * Checks each reply to a client against what the ensemble has committed at that moment, which a finished transcript no
 * longer shows:
 *
 * - `expired-sessions-are-closed`: a server reports an expiry only once the close is committed.
 * - `closed-sessions-are-not-served`: no request succeeds on a server that has applied the close of its session.
 * - `session-ids-are-unique`, even those of local sessions, and whatever happens to the clocks.
 * - `only-an-ensemble-issues-public-passwords`. A secret that a crash loses shows as the expiry of an open session.
 * - `a-sync-follows-every-earlier-commit`, even one that no client has heard of yet.
 */
import type { ConnectRequest, ConnectResponse, ReplyHeader, RequestHeader } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hex, NO_SESSION, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { isSessionPassword } from '#09-session-creation/session-handshake.js';
import type { CommittedHistory } from '#simulator/checkers/committed-history.js';
import type { ReportViolation } from '#simulator/checkers/zab-checker.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';

export class ReplyChecker {
  private readonly history: CommittedHistory;
  private readonly fail: ReportViolation;
  /** The connections whose clients have asked for a new session. */
  private readonly newcomers = new Set<number>();
  private readonly issuedIds = new Set<SessionId>();
  /** The session of each client connection, if it was open when the client asked for it. */
  private readonly sessions = new Map<number, SessionId>();
  /** The last commit when each `sync` was sent, by connection and xid. */
  private readonly syncs = new Map<string, Zxid>();

  constructor(history: CommittedHistory, fail: ReportViolation) {
    this.history = history;
    this.fail = fail;
  }

  /** Call this with each packet between a client and a server, when it is sent. */
  onPacket({ packet: { kind, details }, connection, from }: PacketEntry, isStandalone: boolean): void {
    if (kind === 'connectRequest') {
      const { sessionId } = details.record as ConnectRequest;
      if (sessionId === NO_SESSION) this.newcomers.add(connection);
      if (this.history.isOpen(sessionId)) this.sessions.set(connection, sessionId);
    } else if (kind === 'connectResponse') {
      const { sessionId, timeOut, passwd } = details.record as ConnectResponse;
      if (timeOut > 0) this.sessions.set(connection, sessionId);
      else this.checkExpiry(from, connection);
      if (timeOut > 0 && this.newcomers.has(connection)) this.checkNewId(from, sessionId);
      if (timeOut > 0 && isSessionPassword(sessionId, passwd) === isStandalone)
        this.fail('only-an-ensemble-issues-public-passwords', `${from} answers session 0x${hex(sessionId)}`);
    } else if (kind === 'request') {
      const { type, xid } = details.header as RequestHeader;
      if (type === OpCode.sync) this.syncs.set(`${connection} ${xid}`, this.history.lastZxid);
    } else if (kind === 'reply') {
      const header = details.header as ReplyHeader;
      if (header.err === ErrorCode.SessionExpired) this.checkExpiry(from, connection);
      else if (header.err === ErrorCode.OK) this.checkSuccess(from, connection, header);
    }
  }

  private checkNewId(server: string, id: SessionId): void {
    if (this.issuedIds.has(id)) this.fail('session-ids-are-unique', `${server} issues 0x${hex(id)} again`);
    this.issuedIds.add(id);
  }

  private checkExpiry(server: string, connection: number): void {
    const session = this.sessions.get(connection);
    if (session === undefined || !this.history.isOpen(session)) return;
    const details = `${server} reports that session 0x${hex(session)} has expired, but it is open`;
    this.fail('expired-sessions-are-closed', details);
  }

  private checkSuccess(server: string, connection: number, { xid, zxid }: ReplyHeader): void {
    const session = this.sessions.get(connection);
    if (session === undefined) return;
    const reply = (): string => `${server} answers xid ${xid} of session 0x${hex(session)} at 0x${hex(zxid)}`;
    const close = this.history.closes.get(session);
    // A ping can wait behind the client's own close, and is answered with it.
    const isClosing = xid === close?.cxid || (xid === Xid.ping && zxid === close?.zxid && close.cxid > 0);
    if (close && zxid >= close.zxid && !isClosing) this.fail('closed-sessions-are-not-served', reply());
    const committed = this.syncs.get(`${connection} ${xid}`) ?? zxid;
    if (zxid < committed) this.fail('a-sync-follows-every-earlier-commit', `${reply()}, without 0x${hex(committed)}`);
  }
}
