/** The benchmark of lab 11: the cost of `update` with many sessions. */

import { ExpiryQueue } from '#11-session-buckets/expiry-queue.js';
import { slope } from '../runner/checks/bench-checks.js';

const INTERVAL_MS = 2000;
const TIMEOUT_MS = 30_000;
const TOTAL_SESSIONS = 16_000;

const createSessions = (count: number): object[] => Array.from({ length: count }, () => ({}));

/**
 * Creates a queue with `count` active sessions spread over ten buckets. A tenth as many idle sessions have a bucket
 * each, so that the number of buckets grows too.
 */
function queueOf(count: number): { queue: ExpiryQueue<object>; sessions: object[] } {
  const queue = new ExpiryQueue<object>(INTERVAL_MS, 0);
  const sessions = createSessions(count);
  for (const [index, session] of sessions.entries()) queue.update(session, TIMEOUT_MS + (index % 10) * INTERVAL_MS, 0);
  for (let index = 0; index < count / 10; index++) queue.update({}, 10 * TIMEOUT_MS + index * INTERVAL_MS, 0);
  return { queue, sessions };
}

function touchAll(queue: ExpiryQueue<object>, sessions: readonly object[], nowMs: number): void {
  for (const session of sessions) queue.update(session, TIMEOUT_MS, nowMs);
}

/** Updates the sessions from the first callback of `expireDue`, and then ends that call, so that only they are timed. */
function touchWhileExpiring(queue: ExpiryQueue<object>, sessions: object[], nowMs: number): void {
  try {
    queue.expireDue(INTERVAL_MS, () => {
      touchAll(queue, sessions.splice(0), nowMs);
      throw new Error('the measurement is over');
    });
  } catch {
    // `expireDue` is a later gap, so its own errors do not count here either.
  }
}

function prepareUpdates(size: number): () => void {
  const { queue, sessions } = queueOf(size);
  const newSessions = createSessions(size);
  const lateSessions = createSessions(size);
  for (const dueSession of createSessions(size)) queue.update(dueSession, 0, 0);
  let nowMs = 10 * INTERVAL_MS;
  return () => {
    touchAll(queue, newSessions, nowMs);
    // The second round leaves the sessions in their bucket.
    for (let round = 0; round < 2; round++, nowMs += INTERVAL_MS / 2) touchAll(queue, sessions, nowMs);
    touchWhileExpiring(queue, lateSessions, nowMs);
  };
}

export default [
  slope({
    gap: '11.2',
    name: 'update takes constant time, regardless of the number of sessions',
    invariant: 'The work per request does not depend on the number of clients.',
    points: 2,
    unit: 'sessions',
    sizes: [1000, 4000, TOTAL_SESSIONS],
    // Correct code takes about the same time at each size, and the fastest known scan about five times as long.
    limit: 0.4,
    // Several small queues replace a large one, so that each size does as many updates and misses the CPU cache as often.
    prepare: (size) => {
      const workloads = Array.from({ length: TOTAL_SESSIONS / size }, () => prepareUpdates(size));
      return () => {
        for (const run of workloads) run();
      };
    },
  }),
];
