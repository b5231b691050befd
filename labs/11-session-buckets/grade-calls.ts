/** Generates random sequences of calls to an expiry queue. */
import type { ExpiryQueue } from '#11-session-buckets/expiry-queue.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';

const GAPS = {
  bucketAfter: '11.1',
  update: '11.2',
  remove: '11.3',
  waitMs: '11.4',
  poll: '11.4',
  expireDue: '11.5',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

/**
 * What the expiry callback does. The order within a bucket is unspecified, so no outcome may depend on which element is
 * reported first.
 */
const CALLBACK_ACTIONS = ['nothing', 'each re-adds itself', 'the first removes all', 'the first updates all'] as const;

interface Step {
  readonly call: keyof typeof GAPS;
  readonly name: string;
  readonly timeoutMs: number;
  /** The time of the call, unless the clock is already past it. */
  readonly atMs: number;
  readonly callbackAction: (typeof CALLBACK_ACTIONS)[number];
}

interface Fixture {
  readonly queue: ExpiryQueue<string>;
  nowMs: number;
  /** The elements reported by the last `expireDue`, or only their count if the names depend on the order. */
  reported: readonly string[] | number;
}

const NAMES = ['alice', 'bob', 'carol'];
const INTERVAL_MS = 1000;
/** The approximate time between two steps. */
const MEAN_STEP_MS = 250;
const LATE_MS = 10_000;
/** Times on an interval boundary, just before one, and in between. */
const TIMES_MS = [0, 0.25, 300, 700, 999.75, 1000, 1500, 2000, 5000];

export const QUEUE_COMPARISON: ComparisonSpec<typeof import('#11-session-buckets/expiry-queue.js'), Fixture, Step> = {
  setup: ({ ExpiryQueue }, attempt) => {
    return { queue: attempt.construct('queue', ExpiryQueue<string>, INTERVAL_MS, 0), nowMs: 0, reported: [] };
  },
  generate: (random, index) => ({
    call: oneOf(random, CALLS),
    name: oneOf(random, NAMES),
    timeoutMs: oneOf(random, TIMES_MS),
    atMs: Math.floor((index * MEAN_STEP_MS) / INTERVAL_MS) * INTERVAL_MS + oneOf(random, TIMES_MS),
    callbackAction: oneOf(random, CALLBACK_ACTIONS),
  }),
  gapOf: ({ call }) => GAPS[call],
  apply,
  observe,
  simplify: (step) => [
    ...(step.callbackAction === 'nothing' ? [] : [{ ...step, callbackAction: 'nothing' } as const]),
    // Jumping to a late time lets shrinking drop the steps that only advance the clock.
    ...(step.atMs === LATE_MS ? [] : [{ ...step, atMs: LATE_MS }]),
  ],
};

function apply(fixture: Fixture, { call, name, timeoutMs, atMs, callbackAction }: Step): unknown {
  const { queue } = fixture;
  fixture.nowMs = Math.max(fixture.nowMs, atMs);
  const { nowMs } = fixture;
  if (call === 'bucketAfter') return queue.bucketAfter(nowMs);
  if (call === 'update') return queue.update(name, timeoutMs, nowMs);
  if (call === 'remove') return queue.remove(name);
  if (call === 'waitMs') return queue.waitMs(nowMs);
  if (call === 'poll') return queue.poll(nowMs).sort();
  const reported: string[] = [];
  queue.expireDue(nowMs, function expired(element) {
    reported.push(element);
    const others = NAMES.filter((other) => other !== element);
    if (callbackAction === 'each re-adds itself') queue.update(element, timeoutMs, nowMs);
    if (callbackAction === 'the first removes all' && reported.length === 1)
      for (const other of others) queue.remove(other);
    if (callbackAction === 'the first updates all' && reported.length === 1)
      for (const other of others) queue.update(other, timeoutMs, nowMs);
  });
  fixture.reported = callbackAction === 'the first removes all' ? reported.length : reported.sort();
  return undefined;
}

function observe({ queue, reported }: Fixture): Record<string, unknown> {
  // An answer may keep empty buckets.
  const waiting = queue.entries().filter(([, names]) => names.size > 0);
  return { 'the reported elements': reported, 'the contents of the buckets': waiting, 'queue.size': queue.size };
}
