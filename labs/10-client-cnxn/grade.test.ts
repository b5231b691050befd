/** The checks of lab 10, in the order of the handout. Each unit check needs only the gaps up to its own. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import * as submission from '#10-client-cnxn/outstanding-requests.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, explored, simulated, USE_BIGINTS, unit } from '../runner/checks/checks.js';
import { MAX_XID, REQUESTS_COMPARISON, SITUATIONS } from './grade-calls.js';
import { checkNoChangeIsMissed, checkOutcomesAreAccurate, checkRepliesMatchCalls } from './grade-clients.js';
import { PipelineHarness } from './grade-requests.js';
import { CALL_SITUATIONS, CALLS_SEARCH, WATCH_SITUATIONS, WATCHES_SEARCH } from './grade-search.js';

const IN_ORDER = 'Requests are sent in call order, without waiting for earlier replies.';
const REPLY_MATCHES_REQUEST = 'Each call receives the reply to its own request.';
const ACCURATE_OUTCOMES =
  'A sent request has an unknown outcome, an unsent one did not take effect, and no request is sent twice.';
const NO_CHANGE_LOST = 'A change made between two connections still fires its watch.';
const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';

const XID_WRAPS = 'Negative xids are reserved, so the xid after the highest one is 1 again.';

const createHarness = (attempt: Attempt): PipelineHarness => new PipelineHarness(attempt, submission);

// ------------------------------------------------------------------------------------- 10.1 sending requests

unit({ gap: '10.1', name: 'requests are sent in call order with increasing xids', invariant: IN_ORDER }, (attempt) => {
  const harness = createHarness(attempt);
  harness.call('a', 'b');
  harness.send();
  harness.call('c');
  harness.send();
  harness.expectSent('a', 'b', 'c');
  attempt.equal(
    harness.unanswered.map(({ xid }) => xid),
    [1, 2, 3],
    'the xids',
  );
  attempt.equal(harness.requests.hasInFlight, true, 'hasInFlight');
});

unit({ gap: '10.1', name: 'requests stay queued while the socket is congested', invariant: IN_ORDER }, (attempt) => {
  const harness = createHarness(attempt);
  harness.call('a', 'b');
  harness.send(0);
  harness.expectSent();
  attempt.equal(harness.requests.hasUnsent, true, 'hasUnsent');
  harness.send();
  harness.expectSent('a', 'b');
});

unit({ gap: '10.1', name: 'a canceled request is not sent', invariant: IN_ORDER }, (attempt) => {
  const harness = createHarness(attempt);
  harness.call('a', 'b', 'c');
  harness.cancel('b');
  harness.send();
  harness.expectSent('a', 'c');
});

unit(
  { gap: '10.1', name: 'a request that cannot be serialized fails without affecting the others', invariant: IN_ORDER },
  (attempt) => {
    const harness = createHarness(attempt);
    harness.callInvalid('a', new RangeError('invalid number'));
    harness.call('b');
    harness.send();
    harness.expectDelivered('a: RangeError: invalid number');
    harness.expectSent('b');
  },
);

// ------------------------------------------------------------------------- 10.2 matching replies to requests

unit(
  { gap: '10.2', name: 'a reply settles the oldest in-flight request', invariant: REPLY_MATCHES_REQUEST },
  (attempt) => {
    const harness = createHarness(attempt);
    harness.call('a', 'b');
    harness.send();
    attempt.equal(harness.reply({ zxid: 7 }), 'a');
    harness.expectDelivered('a: done');
    attempt.equal(harness.reply({ zxid: 8, err: ErrorCode.NoNode }), 'b');
    harness.expectDelivered('b: NoNode, notDone');
    attempt.equal(harness.requests.hasInFlight, false, 'hasInFlight');
    attempt.equal(String(harness.requests.lastZxidSeen), '8', 'lastZxidSeen');
  },
);

unit(
  {
    gap: '10.2',
    name: 'an unsolicited or out-of-order reply throws a ProtocolError',
    invariant: REPLY_MATCHES_REQUEST,
  },
  (attempt) => {
    const harness = createHarness(attempt);
    attempt.throws(() => harness.reply(), ProtocolError);
    harness.call('a', 'b');
    harness.send();
    attempt.throws(() => harness.replyOutOfOrder(harness.unanswered[1]), ProtocolError);
    harness.expectDelivered();
  },
);

// ----------------------------------------------------------------------------- 10.3 handling connection loss

unit(
  { gap: '10.3', name: 'unsent requests fail with the outcome notDone', invariant: ACCURATE_OUTCOMES },
  (attempt) => {
    const harness = createHarness(attempt);
    harness.call('a', 'b');
    harness.fail();
    harness.expectDelivered('a: ConnectionLoss: a was not sent, notDone', 'b: ConnectionLoss: b was not sent, notDone');
    attempt.equal(harness.requests.hasUnsent, false, 'hasUnsent');
  },
);

unit(
  { gap: '10.3', name: 'failNext fails only the oldest in-flight request', invariant: ACCURATE_OUTCOMES },
  (attempt) => {
    const harness = createHarness(attempt);
    harness.failNext();
    harness.call('a', 'b');
    harness.send();
    harness.failNext();
    harness.expectDelivered('a: ConnectionLoss: the reply is too large, unknown');
    attempt.equal(harness.requests.hasInFlight, true, 'hasInFlight');
    harness.failNext(ErrorCode.MarshallingError);
    harness.expectDelivered('b: MarshallingError: the reply is too large, unknown');
  },
);

// ------------------------------------------------------------------------------------ 10.4 restoring watches

unit({ gap: '10.4', name: 'watches are restored from the last zxid seen', invariant: NO_CHANGE_LOST }, (attempt) => {
  const harness = createHarness(attempt);
  harness.call('a');
  harness.send();
  harness.reply({ zxid: 5 });
  harness.watch('/payout');
  harness.drainSent();
  harness.fail();
  harness.restoreWatches();
  harness.expectSent('setWatches /payout since zxid 5');
});

// ------------------------------------------------------------------------------------------ simulated server

simulated(
  {
    gap: '10.2',
    name: 'each of many pipelined calls receives its own reply',
    invariant: REPLY_MATCHES_REQUEST,
    points: 3,
    seeds: 10,
  },
  checkRepliesMatchCalls,
);

simulated(
  {
    gap: '10.3',
    name: "reported outcomes match the server's state after connection losses",
    invariant: ACCURATE_OUTCOMES,
    points: 3,
    seeds: 20,
  },
  checkOutcomesAreAccurate,
);

simulated(
  {
    gap: '10.4',
    name: 'a watcher sees the latest data despite connection losses',
    invariant: NO_CHANGE_LOST,
    points: 3,
    seeds: 20,
  },
  checkNoChangeIsMissed,
);

const { xidWraps, ...ORDINARY_SITUATIONS } = SITUATIONS;

compared(
  {
    gap: '10.4',
    name: 'random call sequences match the reference solution',
    invariant: MATCHES_CONTRACT,
    points: 2,
    situations: Object.values(ORDINARY_SITUATIONS),
  },
  {
    ...REQUESTS_COMPARISON,
    configurations: REQUESTS_COMPARISON.configurations?.map((config) => ({ ...config, lastXid: 0 })) ?? [],
  },
);

// ----------------------------------------------------------------------------------------- exhaustive search

explored(
  {
    gap: '10.3',
    name: 'in every schedule, each call gets one accurate result, in call order',
    invariant: ACCURATE_OUTCOMES,
    points: 2,
    situations: Object.values(CALL_SITUATIONS),
  },
  CALLS_SEARCH,
);

explored(
  {
    gap: '10.4',
    name: 'in every schedule, a change to a watched node fires its watch',
    invariant: NO_CHANGE_LOST,
    points: 2,
    situations: Object.values(WATCH_SITUATIONS),
  },
  WATCHES_SEARCH,
);

// ---------------------------------------------------------------------------------------------------- corner cases

unit(
  {
    gap: '10.1',
    name: 'the xid wraps around to 1',
    invariant: IN_ORDER,
    points: 0,
    cornerCase: XID_WRAPS,
  },
  (attempt) => {
    const harness = createHarness(attempt);
    attempt.record(`this.xid reaches ${MAX_XID - 1}`);
    Object.assign(harness.requests, { xid: MAX_XID - 1 });
    harness.call('a', 'b');
    harness.send();
    attempt.equal(
      harness.unanswered.map(({ xid }) => xid),
      [MAX_XID, 1],
      'the xids',
    );
  },
);

unit(
  {
    gap: '10.1',
    name: 'a backlog of 30,000 requests is sent at once',
    invariant: IN_ORDER,
    cornerCase: 'One recursive call for each request overflows the stack. Use a loop.',
  },
  (attempt) => {
    const harness = createHarness(attempt);
    const backlog = 30_000;
    attempt.record(`the application makes ${backlog} calls`);
    attempt.withoutRecording(() => {
      for (let index = 0; index < backlog; index++) harness.call(`call ${index}`);
    });
    harness.send();
    attempt.equal(harness.drainSent().length, backlog, 'the number of requests sent');
  },
);

unit(
  {
    gap: '10.2',
    name: 'lastZxidSeen keeps all 64 bits of a zxid',
    invariant: NO_CHANGE_LOST,
    cornerCase: USE_BIGINTS,
  },
  (attempt) => {
    const harness = createHarness(attempt);
    const highZxid = 2n ** 60n + 1n;
    harness.call('a');
    harness.send();
    harness.reply({ zxid: highZxid });
    attempt.equal<bigint>(harness.requests.lastZxidSeen, highZxid, 'lastZxidSeen');
  },
);

compared(
  {
    gap: '10.1',
    name: 'random call sequences in which the xid wraps around',
    invariant: MATCHES_CONTRACT,
    situations: [xidWraps],
    cornerCase: XID_WRAPS,
  },
  REQUESTS_COMPARISON,
);
