import { beforeEach, describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { deleteNode } from '#12-request-processors/operations/delete.js';
import type { Operation } from '#12-request-processors/operations/operation.js';
import { exists, ping } from '#12-request-processors/operations/reads.js';
import { closeSession } from '#12-request-processors/operations/session.js';
import type { Request } from '#12-request-processors/request.js';
import { RequestThrottler, type ThrottleSettings } from '#12-request-processors/throttling/request-throttler.js';
import { newFinalProcessor, newRequest, newState, TestRequester } from '#tests/fixtures/processor-fixtures.js';
import { proves } from '#tests/harness/proves.js';

const DEFAULTS: ThrottleSettings = {
  requestThrottleMaxRequests: 2,
  requestThrottleStallTimeMs: 100,
  requestThrottleDropStale: true,
  requestStaleConnectionCheck: true,
  requestStaleLatencyCheck: false,
  throttledOpWaitTimeMs: 0,
};

let state: ReturnType<typeof newState>;
let session: Session;
let throttler: RequestThrottler;
/** Admitted requests that have not finished. */
let running: Request[];
/** The xids of all admitted requests. */
let admittedXids: number[];
let alice: TestRequester;
let bob: TestRequester;

function start(settings: Partial<ThrottleSettings> = {}): void {
  state = newState();
  session = state.openSessions[0] as Session;
  running = [];
  admittedXids = [];
  alice = new TestRequester();
  bob = new TestRequester();
  const { clock, stats, inProcess } = state;
  throttler = new RequestThrottler(
    {
      clock,
      stats,
      inProcess,
      admit(request) {
        inProcess.onStarted(request);
        running.push(request);
        admittedXids.push(request.xid);
      },
    },
    { ...DEFAULTS, ...settings },
  );
}

beforeEach(() => start());

let xid = 0;
beforeEach(() => {
  xid = 0;
});

function send(requester: TestRequester | null = alice, operation: Operation = deleteNode): Request {
  const receivedMs = state.clock.monotonicMs();
  const request = newRequest(session, operation, null, { requester, xid: ++xid, receivedMs });
  throttler.submit(request);
  return request;
}

/** Finishes the oldest admitted request. */
function finishOldest(): void {
  const request = running.shift();
  if (request) state.inProcess.onFinished(request);
  throttler.wake();
}

describe('a limit of 2 requests', () => {
  test('admits two, and the rest in order as those finish', () => {
    for (const requester of [alice, bob, alice, bob, bob]) send(requester);
    expect([admittedXids, throttler.queueLength, alice.throttledCount, bob.throttledCount]).toEqual([[1, 2], 3, 1, 2]);
    finishOldest();
    expect([admittedXids, throttler.queueLength, alice.throttledCount]).toEqual([[1, 2, 3], 2, 0]);
    finishOldest();
    finishOldest();
    expect([admittedXids, throttler.queueLength, bob.throttledCount]).toEqual([[1, 2, 3, 4, 5], 0, 0]);
    proves('PR-01', 'CH-1');
  });

  test('does not count internal requests, but queues them in order', () => {
    for (const requester of [null, alice, null, alice, alice, null]) send(requester);
    expect(admittedXids).toEqual([1, 2, 3, 4]);
    finishOldest();
    finishOldest();
    expect(admittedXids).toEqual([1, 2, 3, 4, 5]);
    finishOldest();
    finishOldest();
    expect(admittedXids).toEqual([1, 2, 3, 4, 5, 6]);
  });

  test('does not let a new request overtake queued ones', () => {
    for (let i = 0; i < 3; i++) send();
    running.splice(0);
    state.inProcess.count = 0;
    send(bob);
    expect(admittedXids).toEqual([1, 2, 3, 4]);
  });

  test('holds for thousands of requests', () => {
    for (let i = 0; i < 5000; i++) send(i % 2 === 0 ? alice : bob);
    for (let i = 0; i < 5000; i++) {
      expect(running.length).toBeLessThanOrEqual(2);
      finishOldest();
    }
    expect(admittedXids).toEqual(Array.from({ length: 5000 }, (_, i) => i + 1));
  });
});

test('without a limit, no request is queued', () => {
  start({ requestThrottleMaxRequests: 0 });
  for (let i = 0; i < 100; i++) send();
  expect([admittedXids.length, throttler.queueLength]).toEqual([100, 0]);
});

describe('a stale request', () => {
  test('is dropped with the later requests of its connection, and the connection is closed', () => {
    for (const requester of [alice, alice, bob, alice, bob]) send(requester);
    bob.isClosed = true;
    finishOldest();
    expect([admittedXids, throttler.queueLength]).toEqual([[1, 2, 4], 0]);
    expect(bob.transcript).toEqual(['close at once', 'close at once']);
    expect(state.stats.staleRequestsDropped).toBe(2);
    proves('PR-01');
  });

  test('is detected periodically while the throttler is stalled', () => {
    for (const requester of [alice, alice, bob]) send(requester);
    bob.isClosed = true;
    state.clock.advance(99);
    expect(throttler.queueLength).toBe(1);
    state.clock.advance(1);
    expect(throttler.queueLength).toBe(0);
  });

  test('is dropped after its session timeout if the latency check is enabled', () => {
    for (const isLatencyCheckEnabled of [false, true]) {
      start({ requestStaleLatencyCheck: isLatencyCheckEnabled });
      for (const requester of [alice, alice, bob]) send(requester);
      state.clock.advance(session.timeoutMs + 100);
      send(bob);
      expect([throttler.queueLength, bob.transcript.length]).toEqual(isLatencyCheckEnabled ? [0, 2] : [2, 0]);
    }
  });

  test('is admitted if dropping or the connection check is disabled', () => {
    start({ requestThrottleDropStale: false });
    for (const requester of [alice, alice, bob]) send(requester);
    bob.isClosed = true;
    finishOldest();
    expect(admittedXids).toEqual([1, 2, 3]);
    start({ requestStaleConnectionCheck: false });
    for (const requester of [alice, alice, bob]) send(requester);
    bob.isClosed = true;
    finishOldest();
    expect(admittedXids).toHaveLength(3);
  });

  test('is never dropped if it is a closeSession', () => {
    for (const requester of [alice, alice]) send(requester);
    send(bob, closeSession);
    bob.isClosed = true;
    finishOldest();
    expect(admittedXids).toEqual([1, 2, 3]);
  });

  test('releases its share of the large-request limit when dropped', () => {
    for (const requester of [alice, alice, bob]) send(requester);
    const large = { ...newRequest(session, deleteNode, null, { requester: bob }), largeBytes: 500 };
    state.inProcess.largeBytes += 500;
    throttler.submit(large);
    bob.isClosed = true;
    state.clock.advance(100);
    expect(state.inProcess.largeBytes).toBe(0);
  });
});

describe("a request that exceeds the throttler's wait time", () => {
  beforeEach(() => start({ throttledOpWaitTimeMs: 50 }));

  test('is not executed, and fails with ThrottledOp in request order', () => {
    for (let i = 0; i < 4; i++) send();
    state.clock.advance(50);
    finishOldest();
    state.clock.advance(1);
    finishOldest();
    expect(running.map(({ operation }) => operation === deleteNode)).toEqual([true, false]);
    newFinalProcessor(state).processRead(running[1] as Request);
    expect(alice.replies).toMatchObject([{ xid: 4, error: ErrorCode.ThrottledOp }]);
    expect(state.stats.throttledOps).toBe(1);
    proves('PR-01', 'ER-32');
  });

  test('is still executed if it is a ping or closeSession', () => {
    for (const operation of [deleteNode, deleteNode, ping, closeSession, exists] as Operation[]) send(alice, operation);
    state.clock.advance(51);
    for (let i = 0; i < 3; i++) finishOldest();
    expect(running.map(({ operation }) => operation)).toContain(closeSession);
    finishOldest();
    expect(state.stats.throttledOps).toBe(1);
  });
});

test('a stopped throttler admits nothing', () => {
  for (let i = 0; i < 3; i++) send();
  throttler.stop();
  finishOldest();
  state.clock.advance(1000);
  expect([admittedXids, throttler.queueLength]).toEqual([[1, 2], 0]);
});
