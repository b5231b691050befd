/** The checks of lab 10, in the order of the text. Each unit check needs only gaps up to its own. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import * as learners from '#10-client-cnxn/outstanding-requests.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { REQUESTS_GAME } from './grade-calls.js';
import { answersFindTheirCallers, nothingIsMissed, whatIsToldIsTrue } from './grade-clients.js';
import { LoopUnderTest } from './grade-requests.js';

const IN_ORDER = 'Requests leave in the order of the calls, and none waits for the reply to another one.';
const TO_ITS_CALLER = 'Each call gets the reply to its own request.';
const THE_TRUTH = 'What was sent may have been done, what was not sent has not, and nothing is sent twice.';
const NO_CHANGE_LOST = 'No change falls between two connections without its watch being fired.';
const AS_PROMISED = 'Each method does what the comment above it says.';

const loopOf = (attempt: Attempt): LoopUnderTest => new LoopUnderTest(attempt, learners);

// ------------------------------------------------------------------------------------ 10.1 requests leave

unit({ gap: '10.1', name: 'in the order of the calls, with numbers that go up', invariant: IN_ORDER }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a', 'b');
  loop.send();
  loop.call('c');
  loop.send();
  loop.expectSent('a', 'b', 'c');
  attempt.equal(loop.numbers, [1, 2, 3], 'their numbers');
  attempt.equal(loop.requests.hasInFlight, true, 'hasInFlight');
});

unit({ gap: '10.1', name: 'what the server does not take waits', invariant: IN_ORDER }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a', 'b');
  loop.send(0);
  loop.expectSent();
  attempt.equal(loop.requests.hasUnsent, true, 'hasUnsent');
  loop.send();
  loop.expectSent('a', 'b');
});

unit({ gap: '10.1', name: 'what nobody waits for is not sent', invariant: IN_ORDER }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a', 'b', 'c');
  loop.giveUp('b');
  loop.send();
  loop.expectSent('a', 'c');
});

unit({ gap: '10.1', name: 'a call that can’t be written fails alone', invariant: IN_ORDER }, (attempt) => {
  const loop = loopOf(attempt);
  loop.callWrongly('a');
  loop.call('b');
  loop.send();
  loop.expectTold('a: RangeError: no such number');
  loop.expectSent('b');
});

// ---------------------------------------------------------------------------- 10.2 each reply finds its request

unit({ gap: '10.2', name: 'the next reply is for the one that waits longest', invariant: TO_ITS_CALLER }, (attempt) => {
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

unit({ gap: '10.2', name: 'a reply that is not due is refused', invariant: TO_ITS_CALLER }, (attempt) => {
  const loop = loopOf(attempt);
  attempt.throws(() => loop.reply(), ProtocolError);
  loop.call('a', 'b');
  loop.send();
  attempt.throws(() => loop.replyToLast(), ProtocolError);
  loop.expectTold();
});

// ------------------------------------------------------------------------------------ 10.3 the connection breaks

unit({ gap: '10.3', name: 'what was not sent is not done', invariant: THE_TRUTH }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a', 'b');
  loop.fail();
  loop.expectTold('a: ConnectionLoss: a was not sent, notDone', 'b: ConnectionLoss: b was not sent, notDone');
  attempt.equal(loop.requests.hasUnsent, false, 'hasUnsent');
});

unit({ gap: '10.3', name: 'one of them has a reason of its own', invariant: THE_TRUTH }, (attempt) => {
  const loop = loopOf(attempt);
  loop.failNext();
  loop.call('a', 'b');
  loop.send();
  loop.failNext();
  loop.expectTold('a: ConnectionLoss: its answer is too long, unknown');
  attempt.equal(loop.requests.hasInFlight, true, 'hasInFlight');
});

// ---------------------------------------------------------------------------------------- 10.4 no watch is lost

unit({ gap: '10.4', name: 'watches are set again from where they were', invariant: NO_CHANGE_LOST }, (attempt) => {
  const loop = loopOf(attempt);
  loop.call('a');
  loop.send();
  loop.reply({ zxid: 5 });
  loop.watch('/payout');
  loop.takeSent();
  loop.restoreWatches();
  loop.expectSent('watch /payout again, since 5');
});

// ------------------------------------------------------------------------------------------ a server, simulated

simulated(
  { gap: '10.2', name: 'many calls at once, each gets its answer', invariant: TO_ITS_CALLER, points: 3, seeds: 10 },
  answersFindTheirCallers,
);

simulated(
  {
    gap: '10.3',
    name: 'what a program is told of its orders is true',
    invariant: THE_TRUTH,
    points: 4,
    seeds: 20,
  },
  whatIsToldIsTrue,
);

simulated(
  {
    gap: '10.4',
    name: 'who watches knows everything in the end',
    invariant: NO_CHANGE_LOST,
    points: 4,
    seeds: 20,
  },
  nothingIsMissed,
);

compared({ gap: '10.4', name: 'whatever comes, in whatever order', invariant: AS_PROMISED, points: 3 }, REQUESTS_GAME);
