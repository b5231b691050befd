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
const MEANWHILE = ['nothing', 'each re-adds itself', 'the first removes all', 'the first updates all'] as const;

interface Step {
  readonly call: keyof typeof GAPS;
  readonly name: string;
  readonly timeoutMs: number;
  /** The time of the call, unless the clock is already past it. */
  readonly atMs: number;
  readonly meanwhile: (typeof MEANWHILE)[number];
}

interface Table {
  readonly queue: ExpiryQueue<string>;
  nowMs: number;
  /** The elements reported by the last `expireDue`, or only their count if the names depend on the order. */
  told: readonly string[] | number;
}

const NAMES = ['alice', 'bob', 'carol'];
const INTERVAL_MS = 1000;
/** The approximate time between two steps. */
const MEAN_STEP_MS = 250;
const LATE_MS = 10_000;
/** Times on an interval boundary, just before one, and in between. */
const TIMES_MS = [0, 0.25, 300, 700, 999.75, 1000, 1500, 2000, 5000];

export const QUEUE_GAME: ComparisonSpec<typeof import('#11-session-buckets/expiry-queue.js'), Table, Step> = {
  setup: ({ ExpiryQueue }, attempt) => {
    return { queue: attempt.construct('queue', ExpiryQueue<string>, INTERVAL_MS, 0), nowMs: 0, told: [] };
  },
  generate: (random, index) => ({
    call: oneOf(random, CALLS),
    name: oneOf(random, NAMES),
    timeoutMs: oneOf(random, TIMES_MS),
    atMs: Math.floor((index * MEAN_STEP_MS) / INTERVAL_MS) * INTERVAL_MS + oneOf(random, TIMES_MS),
    meanwhile: oneOf(random, MEANWHILE),
  }),
  gapOf: ({ call }) => GAPS[call],
  apply,
  observe,
  simplify: (step) => [
    ...(step.meanwhile === 'nothing' ? [] : [{ ...step, meanwhile: 'nothing' } as const]),
    // Jumping to a late time lets shrinking drop the steps that only advance the clock.
    ...(step.atMs === LATE_MS ? [] : [{ ...step, atMs: LATE_MS }]),
  ],
};

function apply(table: Table, { call, name, timeoutMs, atMs, meanwhile }: Step): unknown {
  const { queue } = table;
  table.nowMs = Math.max(table.nowMs, atMs);
  const { nowMs } = table;
  if (call === 'bucketAfter') return queue.bucketAfter(nowMs);
  if (call === 'update') return queue.update(name, timeoutMs, nowMs);
  if (call === 'remove') return queue.remove(name);
  if (call === 'waitMs') return queue.waitMs(nowMs);
  if (call === 'poll') return queue.poll(nowMs).sort();
  const told: string[] = [];
  queue.expireDue(nowMs, function expired(element) {
    told.push(element);
    const others = NAMES.filter((other) => other !== element);
    if (meanwhile === 'each re-adds itself') queue.update(element, timeoutMs, nowMs);
    if (meanwhile === 'the first removes all' && told.length === 1) for (const other of others) queue.remove(other);
    if (meanwhile === 'the first updates all' && told.length === 1)
      for (const other of others) queue.update(other, timeoutMs, nowMs);
  });
  table.told = meanwhile === 'the first removes all' ? told.length : told.sort();
  return undefined;
}

function observe({ queue, told }: Table): Record<string, unknown> {
  // An answer may keep empty buckets.
  const waiting = queue.entries().filter(([, names]) => names.size > 0);
  return { 'the reported elements': told, 'the contents of the buckets': waiting, 'queue.size': queue.size };
}
