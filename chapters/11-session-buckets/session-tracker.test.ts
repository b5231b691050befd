import { beforeEach, describe, expect, test } from 'vitest';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { sessionId } from '#06-network-protocol/ids.js';
import { type Session, SessionTracker } from '#11-session-buckets/session-tracker.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#tests/harness/proves.js';

const TICK_MS = 2000;
const FIRST_ID = sessionId(0x0100_0000_0000_0000n);

let simulation: Simulation;
let tracker: SessionTracker;
let expired: { session: Session; atMs: number }[];
/** An extra hook that a test can run on each expiry. */
let onExpired: (session: Session) => void;

beforeEach(() => {
  simulation = new Simulation({ seed: 1 });
  expired = [];
  onExpired = () => {};
  tracker = new SessionTracker(simulation.machine('server').world.clock, TICK_MS, FIRST_ID, (session) => {
    expired.push({ session, atMs: simulation.nowMs });
    onExpired(session);
  });
  tracker.start();
});

const add = (timeoutMs: number): Session => tracker.track(tracker.newId(), timeoutMs);
const expiredSessions = (): Session[] => expired.map(({ session }) => session);

function errorOf(run: () => unknown): ErrorCode | null {
  try {
    run();
    return null;
  } catch (error) {
    if (error instanceof KeeperException) return error.code;
    throw error;
  }
}

describe('an idle session', () => {
  test('expires within one tick after its timeout, and never earlier', async () => {
    for (const timeoutMs of [4000, 4001, 5999, 6000]) add(timeoutMs);
    await simulation.runFor(20_000);
    expect(expired.map(({ session, atMs }) => [session.timeoutMs, Math.round(atMs)])).toEqual([
      [4000, 6000],
      [4001, 6000],
      [5999, 6000],
      [6000, 8000],
    ]);
    for (const { session, atMs } of expired) expect(atMs).toBeGreaterThan(session.timeoutMs);
    proves('SE-03');
  });

  test('is marked as closing on expiry, and stays tracked until it is removed', async () => {
    const session = add(4000);
    onExpired = ({ isClosing }) => expect(isClosing).toBe(true);
    await simulation.runFor(6001);
    expect([tracker.get(session.id), tracker.count]).toEqual([session, 1]);
    tracker.remove(session.id);
    expect([tracker.get(session.id), tracker.count]).toEqual([undefined, 0]);
  });

  test('expires only once, however long it stays in the closing state', async () => {
    const session = add(4000);
    await simulation.runFor(60_000);
    expect(expiredSessions()).toEqual([session]);
  });

  test('expires in bucket order after a pause that spans many buckets', async () => {
    const sessions = [add(4000), add(9000), add(4000), add(60_000)];
    simulation.machine('server').freeze(30_000);
    await simulation.runFor(30_001);
    expect(expiredSessions()).toEqual([sessions[0], sessions[2], sessions[1]]);
  });
});

describe('touch', () => {
  test('extends a session by its full timeout', async () => {
    const session = add(4000);
    for (let i = 0; i < 10; i++) {
      await simulation.runFor(3900);
      expect(tracker.touch(session)).toBe(true);
    }
    expect(expired).toEqual([]);
    const lastTouchMs = simulation.nowMs;
    await simulation.runFor(10_000);
    expect(expired).toHaveLength(1);
    expect(expired[0]?.atMs).toBeGreaterThan(lastTouchMs + 4000);
    expect(expired[0]?.atMs).toBeLessThanOrEqual(lastTouchMs + 4000 + TICK_MS);
  });

  test('applies a changed timeout, even a shorter one', async () => {
    const session = add(30_000);
    session.timeoutMs = 4000;
    tracker.touch(session);
    await simulation.runFor(6001);
    expect(expiredSessions()).toEqual([session]);
  });

  test('does not revive a session that was closed or has expired', async () => {
    const closed = add(4000);
    tracker.setClosing(closed.id);
    expect(tracker.touch(closed)).toBe(false);
    const idle = add(4000);
    await simulation.runFor(6001);
    expect(tracker.touch(idle)).toBe(false);
    await simulation.runFor(60_000);
    expect(expiredSessions()).toEqual([idle]);
  });

  test('ignores a removed session, even if its ID is tracked again', async () => {
    const removed = add(4000);
    tracker.remove(removed.id);
    expect(tracker.touch(removed)).toBe(false);
    const retracked = tracker.track(removed.id, 30_000);
    expect(tracker.touch(removed)).toBe(false);
    await simulation.runFor(20_000);
    expect(expired).toEqual([]);
    expect(tracker.get(removed.id)).toBe(retracked);
  });
});

describe('tracking an already tracked session', () => {
  test('updates its timeout', async () => {
    const session = add(4000);
    expect(tracker.track(session.id, 30_000)).toBe(session);
    expect(tracker.count).toBe(1);
    await simulation.runFor(20_000);
    expect(expired).toEqual([]);
    await simulation.runFor(20_000);
    expect(expiredSessions()).toEqual([session]);
  });

  test('does not revive it if it is closing', async () => {
    const session = add(4000);
    tracker.setClosing(session.id);
    expect(tracker.track(session.id, 4000).isClosing).toBe(true);
    await simulation.runFor(60_000);
    expect(expired).toEqual([]);
  });
});

describe('closing a session', () => {
  test('prevents it from also expiring', async () => {
    const session = add(4000);
    tracker.setClosing(session.id);
    await simulation.runFor(60_000);
    expect(expired).toEqual([]);
    expect([tracker.count, tracker.get(session.id)]).toEqual([1, session]);
  });

  test('is a no-op if the session is unknown', () => {
    tracker.setClosing(sessionId(5n));
    tracker.remove(sessionId(5n));
    expect(tracker.count).toBe(0);
  });

  test('makes check throw SessionExpired, as for an unknown session', () => {
    const session = add(4000);
    expect(errorOf(() => tracker.check(session.id))).toBeNull();
    tracker.setClosing(session.id);
    expect(errorOf(() => tracker.check(session.id))).toBe(ErrorCode.SessionExpired);
    tracker.remove(session.id);
    expect(errorOf(() => tracker.check(session.id))).toBe(ErrorCode.SessionExpired);
    proves('SE-11');
  });
});

describe('the expiry callback', () => {
  test('cannot touch other sessions of the same bucket', async () => {
    const sessions = [add(4000), add(4000)];
    onExpired = () => {
      for (const session of sessions) expect(tracker.touch(session)).toBe(false);
    };
    await simulation.runFor(60_000);
    expect(expiredSessions()).toEqual(sessions);
  });

  test('can remove other sessions of the same bucket, which are then not reported', async () => {
    const first = add(4000);
    const second = add(4000);
    onExpired = () => tracker.remove(second.id);
    await simulation.runFor(60_000);
    expect(expiredSessions()).toEqual([first]);
  });

  test('can create sessions', async () => {
    add(4000);
    onExpired = () => {
      if (expired.length < 3) add(4000);
    };
    await simulation.runFor(60_000);
    expect(expired.map(({ atMs }) => Math.round(atMs))).toEqual([6000, 12_000, 18_000]);
  });

  test('can stop the tracker, which then reports nothing more', async () => {
    const first = add(4000);
    add(4000);
    add(9000);
    onExpired = () => tracker.stop();
    await simulation.runUntilIdle();
    expect(expiredSessions()).toEqual([first]);
  });
});

test('a stopped tracker expires nothing until it is restarted', async () => {
  const session = add(4000);
  tracker.stop();
  await simulation.runUntilIdle();
  await simulation.runFor(20_000);
  expect(expired).toEqual([]);
  tracker.start();
  await simulation.runFor(1);
  expect(expiredSessions()).toEqual([session]);
});

test('newId returns unique IDs without tracking them', () => {
  const ids = Array.from({ length: 100 }, () => tracker.newId());
  expect(ids[0]).toBe(FIRST_ID);
  expect(new Set(ids).size).toBe(100);
  for (const id of ids) expect(tracker.get(id)).toBeUndefined();
});

test('buckets lists the sessions by expiry time', async () => {
  await simulation.runFor(1000);
  const [first, second, third] = [add(4000), add(4000), add(8000)];
  expect(tracker.buckets()).toEqual([
    [6000, new Set([first, second])],
    [10_000, new Set([third])],
  ]);
});
