/** A program that asks, a server that answers, and connections that come and go, in any order. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { LoopUnderTest, type RequestsModule } from './grade-requests.js';

const GAPS = {
  call: '10.1',
  callWrongly: '10.1',
  giveUp: '10.1',
  send: '10.1',
  reply: '10.2',
  replyToLast: '10.2',
  fail: '10.3',
  failNext: '10.3',
  reconnect: '10.4',
} as const;
/** What happens most stands there more than once. */
const WHAT = [
  ...(['call', 'call', 'call', 'callWrongly', 'giveUp', 'send', 'send', 'send'] as const),
  ...(['reply', 'reply', 'reply', 'reply', 'reply', 'replyToLast', 'fail', 'failNext', 'reconnect'] as const),
];
const PATHS = ['/a', '/b', '/c'];

interface Step {
  readonly what: keyof typeof GAPS;
  /** So many calls, or requests that the server takes. */
  readonly count: number;
  readonly err: ErrorCode;
  readonly isCut: boolean;
  /** Whether the reply tells of a change. */
  readonly hasChange: boolean;
  /** An event has come in the same turn. */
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
    'what was sent': loop.takeSent(),
    'what the program was told': loop.takeTold(),
    hasUnsent: loop.requests.hasUnsent,
    awaitsReply: loop.requests.hasInFlight,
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
    case 'callWrongly':
      loop.callWrongly(`call ${++table.calls}`);
      return;
    case 'giveUp':
      // One of the latest.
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
      // The connection is given up then.
      loop.failNext();
      loop.fail();
      return;
    case 'reconnect':
      // Some programs watch nothing before they have lost a connection.
      if (count > 1 && !table.hasWatches) {
        loop.watch(...PATHS);
        table.hasWatches = true;
      }
      loop.fail();
      loop.restoreWatches();
      return;
  }
}
