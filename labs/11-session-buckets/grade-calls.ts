/** The differential test of lab 11: random sequences of calls to an expiry queue. */
import type { ExpiryQueue } from '#11-session-buckets/expiry-queue.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward, withSteps } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { CALLBACK_ACTIONS, type CallbackAction, type Element, expireDue } from './grade-expiry.js';

export const QUEUE_SITUATIONS = {
  onBoundary: 'a deadline exactly on a boundary',
  beforeBoundary: 'a deadline a fraction of a millisecond before a boundary',
  largeIndex: 'a time of more than 2^32 intervals',
  sameBucket: 'an update that leaves the element in its bucket',
  earlierBucket: 'an update to an earlier bucket',
  overdue: 'an update of an element whose bucket is already due',
  sharedBucket: 'a removal from a bucket that holds other elements',
  behind: 'a poll with several buckets due',
  longPause: 'more than a million buckets are due at once',
  heldBack: 'a poll for a time before the latest update',
} as const;

const GAPS = {
  bucketAfter: '11.1',
  update: '11.2',
  remove: '11.3',
  waitMs: '11.4',
  poll: '11.4',
  expireDue: '11.5',
} as const;
type Call = keyof typeof GAPS;
/** Mostly updates, so that several buckets are occupied when one is due. */
const CALLS: readonly Call[] = [...(Object.keys(GAPS) as Call[]), 'update', 'update', 'update', 'update', 'expireDue'];

interface Config {
  readonly intervalMs: number;
  readonly startMs: number;
  readonly elements: readonly Element[];
}

const NAMES = ['alice', 'bob', 'carol', 'dave', 'erin'];
/** One is falsy, and two have the same text. */
const NUMBERS = [0, 9, 10, '9', 100];

/** Most start shortly before the time gains a digit or a bit. */
const CONFIGURATIONS: readonly Config[] = [
  { intervalMs: 1000, startMs: 0, elements: NAMES.slice(0, 3) },
  { intervalMs: 1000, startMs: 7300, elements: NAMES },
  { intervalMs: 2000, startMs: 96_000, elements: NUMBERS },
  { intervalMs: 49, startMs: 0.25, elements: NAMES },
  { intervalMs: 3000, startMs: 2 ** 31 - 5000, elements: NAMES },
  { intervalMs: 500, startMs: 2 ** 32 - 1000.5, elements: NUMBERS },
  { intervalMs: 1, startMs: 10 ** 10 - 3, elements: NAMES },
];

/** Durations, in whole intervals. */
const CLOCK_ADVANCES = [0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 2, 5, 25, 300];
const LONG_PAUSE = 1_100_000;
const TIMEOUTS = [0, 0, 0, 1, 1, 2, 2, 3, 10, 20, 280];

interface Step {
  readonly call: Call;
  readonly element: Element;
  readonly timeoutMs: number;
  /** The number of boundaries that the clock passes before the call. */
  readonly intervals: number;
  /** The time of the call within its interval, unless the clock is already past it. */
  readonly offsetMs: number;
  /** How far the time of a poll lags behind the clock. The session tracker holds buckets back in this way. */
  readonly lagMs: number;
  readonly callbackAction: CallbackAction;
}

interface Fixture {
  readonly attempt: Attempt;
  readonly config: Config;
  readonly queue: ExpiryQueue<Element>;
  nowMs: number;
  lastUpdateMs: number;
  lastPollMs: number;
  /** The due time of the first bucket that has not been polled. */
  nextBucketMs: number;
}

type QueueModule = typeof import('#11-session-buckets/expiry-queue.js');

export const QUEUE_COMPARISON: ComparisonSpec<QueueModule, Fixture, Step, Config> = {
  configurations: CONFIGURATIONS,
  setup: ({ ExpiryQueue }, attempt, config) => {
    const { intervalMs, startMs } = config;
    const queue = attempt.construct('queue', ExpiryQueue<Element>, intervalMs, startMs);
    const nextBucketMs = endOfInterval(startMs, config);
    return { attempt, config, queue, nowMs: startMs, lastUpdateMs: startMs, lastPollMs: startMs, nextBucketMs };
  },
  generate: (random, index, { intervalMs, elements }) => {
    // Binary fractions keep the arithmetic exact, however an answer arranges it.
    const offsetsMs = [0, 0, 0.25, intervalMs / 2, intervalMs - 0.25, intervalMs - 2 ** -12];
    const step: Step = {
      // The constructor relies on `bucketAfter`, and a wrong result there can make a later call loop for minutes.
      call: index === 0 ? 'bucketAfter' : oneOf(random, CALLS),
      element: oneOf(random, elements),
      timeoutMs: oneOf(random, TIMEOUTS) * intervalMs + oneOf(random, offsetsMs),
      intervals: oneOf(random, CLOCK_ADVANCES),
      offsetMs: oneOf(random, offsetsMs),
      lagMs: oneOf(random, [0, 0, 0, 0, 0, 1, 3]) * intervalMs,
      callbackAction: oneOf(random, CALLBACK_ACTIONS),
    };
    // Catching up takes a while, so this is rare.
    return step.call === 'expireDue' && random.integer(700) === 0 ? { ...step, intervals: LONG_PAUSE } : step;
  },
  gapOf: ({ call }) => GAPS[call],
  apply,
  observe: ({ queue, nextBucketMs }) => ({
    // An answer may keep an empty bucket until it is polled.
    'the contents of the buckets': queue.entries().filter(([dueMs, { size }]) => size > 0 || dueMs < nextBucketMs),
    'queue.size': queue.size,
  }),
  simplify: simplifyToward<Step>({ callbackAction: 'nothing', lagMs: 0, intervals: 0, offsetMs: 0, timeoutMs: 0 }),
  sequences: 700,
  maxSteps: 40,
};

/** Without weeks of uptime and long pauses. */
export const ORDINARY_COMPARISON = withSteps(
  {
    ...QUEUE_COMPARISON,
    configurations: CONFIGURATIONS.map((config) => ({ ...config, startMs: config.startMs % 2 ** 20 })),
  },
  (step) => (step.intervals === LONG_PAUSE ? { ...step, intervals: 1 } : step),
);

function apply(fixture: Fixture, step: Step): unknown {
  const { queue, config } = fixture;
  const { call, element, timeoutMs, intervals, offsetMs } = step;
  const intervalStartMs = endOfInterval(fixture.nowMs, config) + (intervals - 1) * config.intervalMs;
  fixture.nowMs = Math.max(fixture.nowMs, intervalStartMs + offsetMs);
  switch (call) {
    case 'bucketAfter':
      return queue.bucketAfter(fixture.nowMs + timeoutMs);
    case 'update':
      countUpdate(fixture, step);
      fixture.lastUpdateMs = fixture.nowMs;
      return queue.update(element, timeoutMs, fixture.nowMs);
    case 'remove':
      if ((findBucket(fixture, element)?.[1].size ?? 0) > 1) reach(QUEUE_SITUATIONS.sharedBucket);
      return queue.remove(element);
    case 'waitMs':
      return queue.waitMs(fixture.nowMs);
    case 'poll': {
      const pollMs = startPoll(fixture, step);
      if (pollMs >= fixture.nextBucketMs) fixture.nextBucketMs += config.intervalMs;
      const polled = queue.poll(pollMs);
      const distinct = new Set(polled);
      fixture.attempt.equal(polled.length, distinct.size, 'the number of polled elements');
      return distinct;
    }
    case 'expireDue': {
      const pollMs = startPoll(fixture, step);
      fixture.nextBucketMs = endOfInterval(pollMs, config);
      expireDue({ ...fixture, elements: config.elements }, pollMs, step);
      return queue.waitMs(fixture.nowMs);
    }
  }
}

/** @returns the time to pass to `poll` or `expireDue` */
function startPoll(fixture: Fixture, { lagMs }: Step): number {
  const pollMs = Math.max(fixture.lastPollMs, fixture.nowMs - lagMs);
  fixture.lastPollMs = pollMs;
  if (pollMs < fixture.lastUpdateMs) reach(QUEUE_SITUATIONS.heldBack);
  if (pollMs >= fixture.nextBucketMs + fixture.config.intervalMs) reach(QUEUE_SITUATIONS.behind);
  if (pollMs > fixture.nextBucketMs + 1e6 * fixture.config.intervalMs) reach(QUEUE_SITUATIONS.longPause);
  return pollMs;
}

function countUpdate(fixture: Fixture, { element, timeoutMs }: Step): void {
  const { nowMs, config } = fixture;
  const deadlineMs = nowMs + timeoutMs;
  const dueMs = endOfInterval(deadlineMs, config);
  if (dueMs - deadlineMs === config.intervalMs) reach(QUEUE_SITUATIONS.onBoundary);
  else if (dueMs - deadlineMs < 1) reach(QUEUE_SITUATIONS.beforeBoundary);
  if (dueMs / config.intervalMs > 2 ** 32) reach(QUEUE_SITUATIONS.largeIndex);
  const oldDueMs = findBucket(fixture, element)?.[0];
  if (oldDueMs === undefined) return;
  if (dueMs === oldDueMs) reach(QUEUE_SITUATIONS.sameBucket);
  if (dueMs < oldDueMs) reach(QUEUE_SITUATIONS.earlierBucket);
  if (oldDueMs <= nowMs) reach(QUEUE_SITUATIONS.overdue);
}

const findBucket = ({ attempt, queue }: Fixture, element: Element): [number, ReadonlySet<Element>] | undefined =>
  attempt.withoutRecording(() => queue.entries()).find(([, bucket]) => bucket.has(element));

const endOfInterval = (timeMs: number, { intervalMs }: Config): number => timeMs - (timeMs % intervalMs) + intervalMs;
