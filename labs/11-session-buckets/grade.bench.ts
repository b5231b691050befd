/** How the queue does with many sessions. */

import { ExpiryQueue } from '#11-session-buckets/expiry-queue.js';
import { slope } from '../runner/checks/bench-checks.js';

const INTERVAL_MS = 2000;
const TIMEOUT_MS = 30_000;

/** So many sessions, spread over the buckets as they come in. */
function queueOf(count: number): { queue: ExpiryQueue<object>; sessions: object[] } {
  const queue = new ExpiryQueue<object>(INTERVAL_MS, 0);
  const sessions = Array.from({ length: count }, () => ({}));
  for (const [index, session] of sessions.entries()) queue.update(session, TIMEOUT_MS, (index % 10) * INTERVAL_MS);
  return { queue, sessions };
}

/** Each session gives a sign of life, an interval later. */
function touchAll(queue: ExpiryQueue<object>, sessions: readonly object[], nowMs: number): void {
  for (const session of sessions) queue.update(session, TIMEOUT_MS, nowMs);
}

export default [
  slope({
    gap: '11.2',
    name: 'a sign of life costs the same, however many sessions there are',
    invariant: 'What is done for each request does not depend on how many clients there are.',
    points: 2,
    unit: 'sessions',
    sizes: [500, 2000, 8000],
    limit: 1.5,
    prepare: (size) => {
      const { queue, sessions } = queueOf(size);
      return () => {
        for (let round = 0; round < 3; round++) touchAll(queue, sessions, 20_000 + round * INTERVAL_MS);
      };
    },
  }),
];
