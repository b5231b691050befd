/** The benchmark of lab 9: choosing the first session ID when many sessions are open. */
import type { SessionId } from '#06-network-protocol/ids.js';
import { firstSessionId, firstSessionIdAfter, nextSessionId } from '#09-session-creation/session-handshake.js';
import { slope } from '../runner/checks/bench-checks.js';

const START_MS = 1_767_225_600_000;

/** Returns `count` consecutive session IDs. */
function idsFrom(first: SessionId, count: number): SessionId[] {
  const ids = [first];
  while (ids.length < count) ids.push(nextSessionId(ids.at(-1) as SessionId));
  return ids;
}

export default [
  slope({
    gap: '09.2',
    name: 'choosing the first session ID takes time linear in the number of open sessions',
    invariant: 'Each session in the history is examined once.',
    points: 2,
    unit: 'sessions',
    sizes: [1000, 4000, 16_000],
    limit: 1.5,
    prepare: (size) => {
      const ids = idsFrom(firstSessionId(START_MS, 1), size);
      const sessionTimeoutsMs = new Map(ids.map((id) => [id, 30_000]));
      const history = { sessionTimeoutsMs, lastSessions: new Map(), lastTimeMs: 0 };
      return () => firstSessionIdAfter(history, START_MS, 1);
    },
  }),
];
