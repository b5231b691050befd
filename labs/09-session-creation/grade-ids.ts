/** Formats and parses session IDs, and checks the first ID after a start against its contract. */
import { type SessionId, sessionId } from '#06-network-protocol/ids.js';
import type { SessionHistory } from '#09-session-creation/session-handshake.js';
import type { Attempt } from '../runner/checks/attempt.js';

/** Formats a session ID in hex as server ID, timestamp and counter. */
export function formatSessionId(id: bigint): string {
  const digits = BigInt.asUintN(64, id).toString(16).padStart(16, '0');
  if (BigInt.asIntN(64, id) !== id) return `${id}, which is not a signed 64-bit integer`;
  return `${digits.slice(0, 2)} ${digits.slice(2, 12)} ${digits.slice(12)}`;
}

export const parseSessionId = (parts: string): SessionId =>
  sessionId(BigInt.asIntN(64, BigInt(`0x${parts.replaceAll(' ', '')}`)));

export const formatServerByte = (server: number): string => server.toString(16).padStart(2, '0');

export interface History {
  readonly lastTimeMs?: number;
  readonly open?: readonly SessionId[];
  /** IDs that appear in the logs. */
  readonly last?: readonly SessionId[];
}

/** The ID is determined by the time, unless the server has already issued it or a higher one. Then any higher ID will do. */
export function expectFirstId(
  attempt: Attempt,
  firstSessionIdAfter: (history: SessionHistory, nowMs: number, serverId: number) => SessionId,
  { lastTimeMs = 0, open = [], last = [] }: History,
  nowMs: number,
  server: number,
): void {
  const lastSessions = new Map([...last].sort(ascending).map((id) => [issuerOf(id), id]));
  const facts = [
    ...(lastTimeMs === 0 ? [] : [`a transaction at 0x${lastTimeMs.toString(16)} ms`]),
    ...open.map((id) => `${formatSessionId(id)} is open`),
    ...Array.from(lastSessions.values(), (id) => `${formatSessionId(id)} is in the logs`),
  ];
  attempt.record(
    `server ${server} starts at 0x${nowMs.toString(16)} ms; its history: ${facts.join(', ') || 'nothing'}`,
  );
  const sessionTimeoutsMs = new Map(open.map((id) => [id, 6000]));
  const first = firstSessionIdAfter({ sessionTimeoutsMs, lastSessions, lastTimeMs }, nowMs, server);
  const time = BigInt.asUintN(40, BigInt(Math.max(Math.trunc(nowMs), lastTimeMs + 1))) << 16n;
  const isReserved = time === 0n && server % 128 === 0;
  const fromTime = BigInt.asIntN(64, (BigInt(server) << 56n) | (isReserved ? 1n : time));
  const highest = [...open, ...last]
    .filter((id) => issuerOf(id) === server)
    .sort(ascending)
    .at(-1);
  const subject = 'the first session ID';
  if (highest === undefined || highest < fromTime)
    attempt.equal(formatSessionId(first), formatSessionId(fromTime), subject);
  else if (first <= highest || issuerOf(first) !== server || BigInt.asIntN(64, first) !== first)
    attempt.fail(`an ID of server ${server} above ${formatSessionId(highest)}`, formatSessionId(first), subject);
}

const issuerOf = (id: bigint): number => Number(BigInt.asUintN(8, id >> 56n));

const ascending = (one: bigint, other: bigint): number => Number(one - other);
