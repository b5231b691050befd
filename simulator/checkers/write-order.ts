/**
 * Matches committed transactions with the requests that clients sent. A session and an xid do not identify a request,
 * because a client may restart its xids on every connection, so the data is compared too.
 */
import type { ConnectResponse, ReplyHeader } from '#05-jute/records/proto.js';
import { hex, NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import type { CommittedHistory } from '#simulator/checkers/committed-history.js';
import type { Violation } from '#simulator/checkers/zab-checker.js';
import type { TranscriptEntry } from '#simulator/cluster/server/transcript.js';

/** Whether a request can have produced a transaction. One that failed has no data, and a reconfig has other data. */
export function isResultOf({ body }: Transaction, request: object | null): boolean {
  return hasFailed(body) || body.type === OpCode.reconfig || dataIn(body.record) === dataIn(request);
}

export const hasFailed = (body: TxnBody): boolean =>
  body.type === OpCode.error || (body.type === OpCode.multi && body.record.steps.some(hasFailed));

/** The data of a write, or of a multi's first step. */
function dataIn(record: object | null): string {
  const { data, steps } = (record ?? {}) as { data?: unknown; steps?: { record: object | null }[] };
  return steps?.[0] ? dataIn(steps[0].record) : String(data ?? '');
}

/** Checks that each session's successful transactions are a subsequence of its requests, and that no read overtakes one. */
export function checkWriteOrder(entries: readonly TranscriptEntry[], history: CommittedHistory): Violation | null {
  const requests = requestsBySession(entries);
  for (const transaction of history) {
    const { clientId, cxid, zxid } = transaction.header;
    const remaining = requests.get(clientId);
    // The server's own transactions have the cxid 0.
    if (remaining === undefined || cxid === 0 || hasFailed(transaction.body)) continue;
    // As in Apache's server, a close takes effect even if it is late: the client has given the session up.
    if (transaction.body.type === OpCode.closeSession) continue;
    // Requests without data can look alike. Each check assumes the candidate that is most favorable to the server.
    const isCandidate = ({ xid, record }: SentRequest): boolean => xid === cxid && isResultOf(transaction, record);
    const index = remaining.findIndex(isCandidate);
    const later = remaining.slice(remaining.findLastIndex(isCandidate) + 1);
    const nextReplyZxid = later.find(({ replyZxid }) => replyZxid > NO_ZXID)?.replyZxid ?? zxid;
    remaining.splice(0, index + 1);
    if (index !== -1 && nextReplyZxid >= zxid) continue;
    const write = `xid ${cxid} of session 0x${hex(clientId)} ("${dataIn(transaction.body.record).trimEnd()}")`;
    const details = `${write} commits as 0x${hex(zxid)}, after a request that the session sent later`;
    return { invariant: index === -1 ? 'writes-commit-in-the-order-sent' : 'reads-follow-earlier-writes', details };
  }
  return null;
}

interface SentRequest {
  readonly xid: number;
  readonly record: object | null;
  /** `NO_ZXID` if it got no reply. */
  replyZxid: Zxid;
}

/** Leaves out pings, and the connections to read-only servers. */
function requestsBySession(entries: readonly TranscriptEntry[]): Map<SessionId, SentRequest[]> {
  const bySession = new Map<SessionId, SentRequest[]>();
  const byConnection = new Map<number, SentRequest[]>();
  const byXid = new Map<string, SentRequest>();
  for (const entry of entries) {
    if (entry.kind !== 'packet') continue;
    const { kind, details } = entry.packet;
    const xid = details.header?.xid ?? 0;
    if (kind === 'request' && xid > 0) {
      const request = { xid, record: details.record, replyZxid: NO_ZXID };
      byConnection.get(entry.connection)?.push(request);
      byXid.set(`${entry.connection} ${xid}`, request);
    } else if (kind === 'reply') {
      const request = byXid.get(`${entry.connection} ${xid}`);
      if (request) request.replyZxid = (details.header as ReplyHeader).zxid as Zxid;
    } else if (kind === 'connectResponse' && !(details.record as ConnectResponse).readOnly) {
      const { sessionId } = details.record as ConnectResponse;
      const requests = bySession.get(sessionId) ?? [];
      bySession.set(sessionId, requests);
      byConnection.set(entry.connection, requests);
    }
  }
  return bySession;
}
