/** How a start over data with many sessions does. */
import type { SessionId } from '#06-network-protocol/ids.js';
import { firstSessionId, firstSessionIdAfter, nextSessionId } from '#09-session-creation/session-handshake.js';
import { slope } from '../runner/checks/bench-checks.js';

const START_MS = 1_767_225_600_000;

/** So many numbers, one after the other. */
function idsFrom(first: SessionId, count: number): SessionId[] {
  const ids = [first];
  while (ids.length < count) ids.push(nextSessionId(ids.at(-1) as SessionId));
  return ids;
}

export default [
  slope({
    gap: '09.2',
    name: 'a start takes time in proportion to the sessions that are open',
    invariant: 'Each session in the data is looked at once.',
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
