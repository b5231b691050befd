/** The differential check of lab 10: random sequences of calls, replies and connection losses. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { LoopUnderTest, type RequestsModule } from './grade-requests.js';

const GAPS = {
  call: '10.1',
  callInvalid: '10.1',
  cancel: '10.1',
  send: '10.1',
  reply: '10.2',
  replyToLast: '10.2',
  fail: '10.3',
  failNext: '10.3',
  reconnect: '10.4',
} as const;
/** The actions to choose from. Repetition makes an action more likely. */
const WHAT = [
  ...(['call', 'call', 'call', 'callInvalid', 'cancel', 'send', 'send', 'send'] as const),
  ...(['reply', 'reply', 'reply', 'reply', 'reply', 'replyToLast', 'fail', 'failNext', 'reconnect'] as const),
];
const PATHS = ['/a', '/b', '/c'];

interface Step {
  readonly what: keyof typeof GAPS;
  /** The number of calls to make, or of requests that the socket accepts. */
  readonly count: number;
  readonly err: ErrorCode;
  readonly isCut: boolean;
  /** Whether the reply carries a zxid. */
  readonly hasChange: boolean;
  /** Whether a watch event arrived earlier in the same event loop turn. */
  readonly isBehindEvent: boolean;
}

interface Table {
  readonly loop: LoopUnderTest;
  calls: number;
  changes: number;
  hasWatches: boolean;
}

export const REQUESTS_GAME: ComparisonSpec<RequestsModule, Table, Step> = {
  setup: (module, attempt) => ({ loop: new LoopUnderTest(attempt, module), calls: 0, changes: 0, hasWatches: false }),
  generate: (random) => ({
    what: oneOf(random, WHAT),
    count: 1 + random.integer(3),
    err: oneOf(random, [ErrorCode.OK, ErrorCode.OK, ErrorCode.NoNode]),
    isCut: random.integer(8) === 0,
    hasChange: random.integer(4) > 0,
    isBehindEvent: random.integer(4) === 0,
  }),
  gapOf: ({ what }) => GAPS[what],
  apply: (table, step) => {
    if (step.isBehindEvent) table.loop.event();
    try {
      return play(table, step);
    } finally {
      table.loop.endTurn();
    }
  },
  observe: ({ loop }) => ({
    'the requests sent': loop.takeSent(),
    'the results delivered': loop.takeTold(),
    hasUnsent: loop.requests.hasUnsent,
    hasInFlight: loop.requests.hasInFlight,
    lastZxidSeen: loop.requests.lastZxidSeen,
  }),
  simplify: simplifyToward<Step>({ count: 1, err: ErrorCode.OK, isCut: false, hasChange: true, isBehindEvent: false }),
};

function play(table: Table, { what, count, err, isCut, hasChange }: Step): unknown {
  const { loop } = table;
  switch (what) {
    case 'call':
      loop.call(...Array.from({ length: count }, () => `call ${++table.calls}`));
      return;
    case 'callInvalid':
      loop.callWrongly(`call ${++table.calls}`);
      return;
    case 'cancel':
      // Cancel one of the most recent calls.
      if (table.calls >= count) loop.giveUp(`call ${table.calls - count + 1}`);
      return;
    case 'send':
      loop.send(count);
      return;
    case 'reply':
      return loop.reply({ err, isCut, zxid: hasChange ? ++table.changes : 0 });
    case 'replyToLast':
      return loop.replyToLast();
    case 'fail':
      loop.fail();
      return;
    case 'failNext':
      // The real client always closes the connection after failNext.
      loop.failNext();
      loop.fail();
      return;
    case 'reconnect':
      // Some runs have no watches until after their first connection loss.
      if (count > 1 && !table.hasWatches) {
        loop.watch(...PATHS);
        table.hasWatches = true;
      }
      loop.fail();
      loop.restoreWatches();
      return;
  }
}
