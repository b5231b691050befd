/** The checks of lab 10, in the order of the handout. Each unit check needs only the gaps up to its own. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import * as learners from '#10-client-cnxn/outstanding-requests.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { REQUESTS_GAME } from './grade-calls.js';
import { answersFindTheirCallers, nothingIsMissed, whatIsToldIsTrue } from './grade-clients.js';
import { LoopUnderTest } from './grade-requests.js';

const IN_ORDER = 'Requests are sent in call order, without waiting for earlier replies.';
const TO_ITS_CALLER = 'Each call receives the reply to its own request.';
const THE_TRUTH =
  'A sent request has an unknown outcome, an unsent one did not take effect, and no request is sent twice.';
const NO_CHANGE_LOST = 'A change made between two connections still fires its watch.';
const AS_PROMISED = 'Each method behaves as its doc comment specifies.';

const loopOf = (attempt: Attempt): LoopUnderTest => new LoopUnderTest(attempt, learners);

// ------------------------------------------------------------------------------------- 10.1 sending requests

unit({ gap: '10.1', name: 'requests are sent in call order with increasing xids', invariant: IN_ORDER }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a', 'b');
  loop.send();
  loop.call('c');
  loop.send();
  loop.expectSent('a', 'b', 'c');
  attempt.equal(loop.numbers, [1, 2, 3], 'the xids');
  attempt.equal(loop.requests.hasInFlight, true, 'hasInFlight');
});

unit({ gap: '10.1', name: 'requests stay queued while the socket is congested', invariant: IN_ORDER }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a', 'b');
  loop.send(0);
  loop.expectSent();
  attempt.equal(loop.requests.hasUnsent, true, 'hasUnsent');
  loop.send();
  loop.expectSent('a', 'b');
});

unit({ gap: '10.1', name: 'a canceled request is not sent', invariant: IN_ORDER }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a', 'b', 'c');
  loop.giveUp('b');
  loop.send();
  loop.expectSent('a', 'c');
});

unit(
  { gap: '10.1', name: 'a request that cannot be serialized fails without affecting the others', invariant: IN_ORDER },
  (attempt) => {
    const loop = loopOf(attempt);
    loop.callWrongly('a');
    loop.call('b');
    loop.send();
    loop.expectTold('a: RangeError: invalid number');
    loop.expectSent('b');
  },
);

// ------------------------------------------------------------------------- 10.2 matching replies to requests

unit({ gap: '10.2', name: 'a reply settles the oldest in-flight request', invariant: TO_ITS_CALLER }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a', 'b');
  loop.send();
  attempt.equal(loop.reply({ zxid: 7 }), 'a');
  loop.expectTold('a: done');
  attempt.equal(loop.reply({ zxid: 8, err: ErrorCode.NoNode }), 'b');
  loop.expectTold('b: NoNode, notDone');
  attempt.equal(loop.requests.hasInFlight, false, 'hasInFlight');
  attempt.equal(String(loop.requests.lastZxidSeen), '8', 'lastZxidSeen');
});

unit(
  { gap: '10.2', name: 'an unsolicited or out-of-order reply throws a ProtocolError', invariant: TO_ITS_CALLER },
  (attempt) => {
    const loop = loopOf(attempt);
    attempt.throws(() => loop.reply(), ProtocolError);
    loop.call('a', 'b');
    loop.send();
    attempt.throws(() => loop.replyToLast(), ProtocolError);
    loop.expectTold();
  },
);

// ----------------------------------------------------------------------------- 10.3 handling connection loss

unit({ gap: '10.3', name: 'unsent requests fail with the outcome notDone', invariant: THE_TRUTH }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a', 'b');
  loop.fail();
  loop.expectTold('a: ConnectionLoss: a was not sent, notDone', 'b: ConnectionLoss: b was not sent, notDone');
  attempt.equal(loop.requests.hasUnsent, false, 'hasUnsent');
});

unit({ gap: '10.3', name: 'failNext fails only the oldest in-flight request', invariant: THE_TRUTH }, (attempt) => {
  const loop = loopOf(attempt);
  loop.failNext();
  loop.call('a', 'b');
  loop.send();
  loop.failNext();
  loop.expectTold('a: ConnectionLoss: the reply is too large, unknown');
  attempt.equal(loop.requests.hasInFlight, true, 'hasInFlight');
});

// ------------------------------------------------------------------------------------ 10.4 restoring watches

unit({ gap: '10.4', name: 'watches are restored from the last zxid seen', invariant: NO_CHANGE_LOST }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a');
  loop.send();
  loop.reply({ zxid: 5 });
  loop.watch('/payout');
  loop.takeSent();
  loop.restoreWatches();
  loop.expectSent('setWatches /payout since zxid 5');
});

// ------------------------------------------------------------------------------------------ simulated server

simulated(
  {
    gap: '10.2',
    name: 'each of many pipelined calls receives its own reply',
    invariant: TO_ITS_CALLER,
    points: 3,
    seeds: 10,
  },
  answersFindTheirCallers,
);

simulated(
  {
    gap: '10.3',
    name: "reported outcomes match the server's state after connection losses",
    invariant: THE_TRUTH,
    points: 4,
    seeds: 20,
  },
  whatIsToldIsTrue,
);

simulated(
  {
    gap: '10.4',
    name: 'a watcher sees the latest data despite connection losses',
    invariant: NO_CHANGE_LOST,
    points: 4,
    seeds: 20,
  },
  nothingIsMissed,
);

compared(
  { gap: '10.4', name: 'random call sequences match the reference solution', invariant: AS_PROMISED, points: 3 },
  REQUESTS_GAME,
);
