/** The differential check of lab 10: random sequences of calls, replies and connection losses. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { PipelineHarness, type RequestsModule } from './grade-requests.js';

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
const ACTIONS = [
  ...(['call', 'call', 'call', 'callInvalid', 'cancel', 'send', 'send', 'send'] as const),
  ...(['reply', 'reply', 'reply', 'reply', 'reply', 'replyToLast', 'fail', 'failNext', 'reconnect'] as const),
];
const PATHS = ['/a', '/b', '/c'];

interface Step {
  readonly action: keyof typeof GAPS;
  /** The number of calls to make, or of requests that the socket accepts. */
  readonly count: number;
  readonly err: ErrorCode;
  readonly isTruncated: boolean;
  /** Whether the reply carries a zxid. */
  readonly hasZxid: boolean;
  /** Whether a watch event arrived earlier in the same event loop turn. */
  readonly followsEvent: boolean;
}

interface RunState {
  readonly harness: PipelineHarness;
  calls: number;
  changes: number;
  hasWatches: boolean;
}

export const REQUESTS_COMPARISON: ComparisonSpec<RequestsModule, RunState, Step> = {
  setup: (module, attempt) => ({
    harness: new PipelineHarness(attempt, module),
    calls: 0,
    changes: 0,
    hasWatches: false,
  }),
  generate: (random) => ({
    action: oneOf(random, ACTIONS),
    count: 1 + random.integer(3),
    err: oneOf(random, [ErrorCode.OK, ErrorCode.OK, ErrorCode.NoNode]),
    isTruncated: random.integer(8) === 0,
    hasZxid: random.integer(4) > 0,
    followsEvent: random.integer(4) === 0,
  }),
  gapOf: ({ action }) => GAPS[action],
  apply: (state, step) => {
    if (step.followsEvent) state.harness.event();
    try {
      return applyStep(state, step);
    } finally {
      state.harness.endTurn();
    }
  },
  observe: ({ harness }) => ({
    'the requests sent': harness.drainSent(),
    'the results delivered': harness.drainDelivered(),
    hasUnsent: harness.requests.hasUnsent,
    hasInFlight: harness.requests.hasInFlight,
    lastZxidSeen: harness.requests.lastZxidSeen,
  }),
  simplify: simplifyToward<Step>({
    count: 1,
    err: ErrorCode.OK,
    isTruncated: false,
    hasZxid: true,
    followsEvent: false,
  }),
};

function applyStep(state: RunState, { action, count, err, isTruncated, hasZxid }: Step): unknown {
  const { harness } = state;
  switch (action) {
    case 'call':
      harness.call(...Array.from({ length: count }, () => `call ${++state.calls}`));
      return;
    case 'callInvalid':
      harness.callInvalid(`call ${++state.calls}`);
      return;
    case 'cancel':
      // Cancel one of the most recent calls.
      if (state.calls >= count) harness.cancel(`call ${state.calls - count + 1}`);
      return;
    case 'send':
      harness.send(count);
      return;
    case 'reply':
      return harness.reply({ err, isTruncated, zxid: hasZxid ? ++state.changes : 0 });
    case 'replyToLast':
      return harness.replyToLast();
    case 'fail':
      harness.fail();
      return;
    case 'failNext':
      // The real client always closes the connection after failNext.
      harness.failNext();
      harness.fail();
      return;
    case 'reconnect':
      // Some runs have no watches until after their first connection loss.
      if (count > 1 && !state.hasWatches) {
        harness.watch(...PATHS);
        state.hasWatches = true;
      }
      harness.fail();
      harness.restoreWatches();
      return;
  }
}
