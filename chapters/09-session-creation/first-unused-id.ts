/**
 * Zoowalk only. A server's data does not list every session that it has opened: a snapshot omits the closed ones, and a
 * local session is never logged. Normally the clock keeps new IDs apart from those. But while the clock is behind the
 * data, every start would derive the same ID from that data, so the IDs begin at a random point after it instead.
 */
import type { World } from '#00-introduction/world.js';
import { type SessionId, sessionId } from '#06-network-protocol/ids.js';
import { firstSessionId, firstSessionIdAfter, type SessionHistory } from '#09-session-creation/session-handshake.js';

/** The random point is one of 2^32: up to a minute later, with any counter. */
const MAX_SKIPPED_MS = 0x1_0000;
const MAX_COUNTER = 0xffff;

/** @param isLocal true for local sessions, which leave no trace from which to tell that the clock was set back */
export function firstUnusedSessionId(
  history: SessionHistory,
  { clock, random }: Pick<World, 'clock' | 'random'>,
  myId: bigint,
  isLocal = false,
): SessionId {
  const serverId = Number(BigInt.asUintN(8, myId));
  const nowMs = clock.wallMs();
  const first = firstSessionIdAfter(history, nowMs, serverId);
  // An ID has room for one byte of the server's ID, so server 357 must not begin where server 101 does.
  const hasOwnPrefix = BigInt(serverId) === myId;
  if (first === firstSessionId(nowMs, serverId) && hasOwnPrefix && !isLocal) return first;
  const startMs = Number(BigInt.asUintN(56, first) >> 16n) + 1 + random.integer(MAX_SKIPPED_MS);
  return sessionId(firstSessionId(startMs, serverId) + BigInt(random.integer(MAX_COUNTER)));
}
