/** Everything that can be asked of an expiry queue, for random sequences. */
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
 * What is done while somebody is told of who has expired. In which order those of one bucket are told of is free, so
 * nothing may depend on who comes first.
 */
const MEANWHILE = ['nothing', 'each comes back', 'the first removes all', 'the first updates all'] as const;

interface Step {
  readonly call: keyof typeof GAPS;
  readonly name: string;
  readonly timeoutMs: number;
  /** When it is done, if it isn't later already. */
  readonly atMs: number;
  readonly meanwhile: (typeof MEANWHILE)[number];
}

interface Table {
  readonly queue: ExpiryQueue<string>;
  nowMs: number;
  /** By the last `expireDue`: the names, or how many, where it depends on who comes first. */
  told: readonly string[] | number;
}

const NAMES = ['alice', 'bob', 'carol'];
const INTERVAL_MS = 1000;
/** Time goes on by so much from one step to the next, more or less. */
const MEAN_STEP_MS = 250;
const LATE_MS = 10_000;
/** Times on a border, just before it, and in between. */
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
    // Then no other step is needed for the time to pass.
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
    if (meanwhile === 'each comes back') queue.update(element, timeoutMs, nowMs);
    if (meanwhile === 'the first removes all' && told.length === 1) for (const other of others) queue.remove(other);
    if (meanwhile === 'the first updates all' && told.length === 1)
      for (const other of others) queue.update(other, timeoutMs, nowMs);
  });
  table.told = meanwhile === 'the first removes all' ? told.length : told.sort();
  return undefined;
}

function observe({ queue, told }: Table): Record<string, unknown> {
  // Whether an empty bucket is kept is free.
  const waiting = queue.entries().filter(([, names]) => names.size > 0);
  return { 'who was told of': told, 'who waits in the buckets': waiting, 'queue.size': queue.size };
}
