/** The checks of lab 11, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */

import { ExpiryQueue } from '#11-session-buckets/expiry-queue.js';
import { compared, simulated, unit } from '../runner/checks/checks.js';
import { ORDINARY_COMPARISON, QUEUE_COMPARISON, QUEUE_SITUATIONS } from './grade-calls.js';
import {
  connectAndExpire,
  connectWithEphemeral,
  crashClient,
  expectExpired,
  expectExpiresOnTime,
  TICK_MS,
} from './grade-clients.js';
import { EXPIRY_SITUATIONS } from './grade-expiry.js';

const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';
const BUCKET_IS_LATER = "A bucket's due time is strictly later than every time that maps to it.";
const NEVER_EARLY = 'An element expires up to one interval late, never early.';
const ONE_BUCKET = 'An element is in exactly one bucket.';
const REMOVAL_IS_FINAL = 'A removed element never expires, and removing it does not affect other elements.';
const USE_A_LOOP = 'After a long pause, one recursive call for each due bucket overflows the stack. Use a loop.';
const NO_BIT_OPERATORS =
  'Bitwise operators truncate to 32 bits, which a clock in milliseconds exceeds after 25 days. Use Math.floor.';
const ATOMIC_EXPIRY = 'A bucket expires atomically and exactly once, and leaves nothing in the queue.';

// ------------------------------------------------------------------------- 11.1 mapping a time to a bucket

unit(
  { gap: '11.1', name: 'a time maps to the bucket at the end of its interval', invariant: NEVER_EARLY },
  (attempt) => {
    const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
    attempt.equal(queue.bucketAfter(1500), 2000);
    attempt.equal(queue.bucketAfter(1), 1000);
    attempt.equal(queue.bucketAfter(2999.5), 3000);
  },
);

unit(
  { gap: '11.1', name: 'a time on a boundary belongs to the next interval', invariant: BUCKET_IS_LATER },
  (attempt) => {
    const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
    attempt.equal(queue.bucketAfter(2000), 3000);
    attempt.equal(queue.bucketAfter(0), 1000);
    attempt.equal(queue.bucketAfter(2000 - 2 ** -30), 2000);
  },
);

// ------------------------------------------------------------------------------- 11.2 touching an element

unit({ gap: '11.2', name: 'a new element goes into the bucket for its deadline', invariant: ONE_BUCKET }, (attempt) => {
  const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
  attempt.equal(queue.update('alice', 4000, 300), true);
  attempt.equal(queue.entries(), [[5000, new Set(['alice'])]]);
  attempt.equal(queue.size, 1);
});

unit(
  { gap: '11.2', name: 'elements that expire in the same interval share a bucket', invariant: ONE_BUCKET },
  (attempt) => {
    const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
    queue.update('alice', 4000, 300);
    queue.update('bob', 4300, 300);
    attempt.equal(queue.update('alice', 4000, 700), true);
    attempt.equal(queue.entries(), [[5000, new Set(['alice', 'bob'])]]);
    attempt.equal(queue.size, 2);
  },
);

unit({ gap: '11.2', name: 'an update moves an element to a later bucket', invariant: ONE_BUCKET }, (attempt) => {
  const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
  queue.update('alice', 4000, 300);
  attempt.equal(queue.update('alice', 4000, 2300), true);
  attempt.equal(
    queue.entries().filter(([, elements]) => elements.size > 0),
    [[7000, new Set(['alice'])]],
    'the non-empty buckets',
  );
  attempt.equal(queue.size, 1);
});

// -------------------------------------------------------------------------------- 11.3 removing an element

unit({ gap: '11.3', name: 'a removed element is in no bucket', invariant: REMOVAL_IS_FINAL }, (attempt) => {
  const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
  queue.update('alice', 4000, 300);
  queue.remove('alice');
  attempt.equal(queue.size, 0);
  attempt.equal(
    queue.entries().filter(([, elements]) => elements.size > 0),
    [],
    'the non-empty buckets',
  );
});

unit({ gap: '11.3', name: 'removing an unknown element does nothing', invariant: REMOVAL_IS_FINAL }, (attempt) => {
  const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
  queue.update('alice', 4000, 300);
  queue.remove('bob');
  attempt.equal(queue.entries(), [[5000, new Set(['alice'])]]);
});

// ---------------------------------------------------------------------------------- 11.4 polling one bucket

unit({ gap: '11.4', name: 'waitMs is the time until the next bucket is due', invariant: NEVER_EARLY }, (attempt) => {
  const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 300);
  attempt.equal(queue.waitMs(300), 700);
  attempt.equal(queue.waitMs(999.5), 0.5);
  attempt.equal(queue.waitMs(1000), 0);
  attempt.equal(queue.waitMs(1000.5), 0);
});

unit(
  { gap: '11.4', name: 'poll returns a bucket when it is due, and not before', invariant: NEVER_EARLY },
  (attempt) => {
    const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
    queue.update('alice', 1500, 0);
    queue.update('bob', 1700, 0);
    attempt.equal(queue.poll(999), []);
    attempt.equal(queue.poll(1000), []);
    attempt.equal(queue.waitMs(1000), 1000);
    attempt.equal(queue.poll(1999), []);
    attempt.equal(queue.poll(2000).sort(), ['alice', 'bob']);
  },
);

unit({ gap: '11.4', name: 'polled elements are no longer in the queue', invariant: ATOMIC_EXPIRY }, (attempt) => {
  const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
  queue.update('alice', 500, 0);
  attempt.equal(queue.poll(1000), ['alice']);
  attempt.equal(queue.size, 0);
  attempt.equal(queue.entries(), []);
  queue.update('alice', 500, 1000);
  attempt.equal(queue.poll(2000), ['alice']);
});

// ----------------------------------------------------------------------------- 11.5 expiring all due buckets

unit({ gap: '11.5', name: 'each due element is reported once', invariant: ATOMIC_EXPIRY }, (attempt) => {
  const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
  for (const name of ['alice', 'bob', 'carol']) queue.update(name, 500, 0);
  queue.update('dave', 1500, 0);
  const reported: string[] = [];
  queue.expireDue(1000, (name) => reported.push(name));
  attempt.equal(reported.sort(), ['alice', 'bob', 'carol'], 'the reported elements');
  queue.expireDue(1000, (name) => reported.push(name));
  attempt.equal(reported.length, 3, 'the number of reported elements after a second call');
});

unit(
  { gap: '11.5', name: 'an element that is removed before its turn is not reported', invariant: REMOVAL_IS_FINAL },
  (attempt) => {
    const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
    for (const name of ['alice', 'bob']) queue.update(name, 500, 0);
    const reported: string[] = [];
    queue.expireDue(1000, function removeBoth(name) {
      reported.push(name);
      queue.remove('alice');
      queue.remove('bob');
    });
    attempt.equal(reported.length, 1, 'the number of reported elements, when the first callback removes both');
  },
);

unit(
  { gap: '11.5', name: 'update cannot renew an element of the expiring bucket', invariant: ATOMIC_EXPIRY },
  (attempt) => {
    const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
    for (const name of ['alice', 'bob']) queue.update(name, 500, 0);
    const reported: string[] = [];
    queue.expireDue(1000, function updateTheOther(name) {
      reported.push(name);
      if (reported.length === 1) attempt.equal(queue.update(name === 'alice' ? 'bob' : 'alice', 500, 1000), false);
    });
    attempt.equal(reported.sort(), ['alice', 'bob'], 'the reported elements');
  },
);

unit(
  { gap: '11.5', name: 'an element can be added again from its own expiry callback', invariant: ONE_BUCKET },
  (attempt) => {
    const queue = attempt.construct('queue', ExpiryQueue<string>, 1000, 0);
    queue.update('alice', 500, 0);
    queue.expireDue(1000, function addAgain(name) {
      attempt.equal(queue.update(name, 500, 1000), true);
    });
    attempt.equal(queue.entries(), [[2000, new Set(['alice'])]]);
  },
);

unit({ gap: '11.5', name: 'a bucket of 20,000 elements expires in one call', invariant: ATOMIC_EXPIRY }, (attempt) => {
  const count = 20_000;
  const queue = new ExpiryQueue<number>(1000, 0);
  attempt.record(`the numbers 1 to ${count} are added to the bucket for 1000`);
  for (let element = 1; element <= count; element++) queue.update(element, 500, 0);
  attempt.record('queue.expireDue(1000, …)');
  let reportCount = 0;
  queue.expireDue(1000, () => reportCount++);
  attempt.equal(reportCount, count, 'the number of reported elements');
});

// --------------------------------------------------------------------------------------- simulated checks

simulated(
  {
    gap: '11.2',
    name: 'sessions of crashed clients expire on time, and live sessions do not',
    invariant: NEVER_EARLY,
    points: 2,
    seeds: 12,
  },
  async (attempt) => {
    const zoo = attempt.server({ config: { tickTimeMs: TICK_MS } });
    await zoo.settle(zoo.start());
    await connectWithEphemeral(attempt, 'carol', 4000);
    const timeouts = new Map(['alice', 'bob'].map((name) => [name, 2000 + attempt.random.integer(4000)]));
    for (const [name, timeoutMs] of timeouts) await connectWithEphemeral(attempt, name, timeoutMs);
    await zoo.simulation.runFor(attempt.random.integer(5000));
    for (const [name] of timeouts) {
      crashClient(attempt, name);
      await zoo.simulation.runFor(attempt.random.integer(1500));
    }
    for (const [name, timeoutMs] of timeouts) await expectExpiresOnTime(attempt, name, timeoutMs);
    await zoo.simulation.runFor(30_000);
    attempt
      .safety('no-early-expiration')
      .assert(
        zoo.server?.tree.get('/carol') !== undefined,
        'carol, who keeps sending pings, keeps her session',
        'it has expired',
      );
  },
);

simulated(
  {
    gap: '11.2',
    name: 'a session resumed with a shorter timeout expires sooner',
    invariant: NEVER_EARLY,
    points: 2,
    seeds: 5,
  },
  async (attempt) => {
    const zoo = attempt.server({ config: { tickTimeMs: TICK_MS } });
    await zoo.settle(zoo.start());
    const alice = await connectWithEphemeral(attempt, 'alice', 20_000);
    const { sessionId: id, sessionPassword: password } = alice;
    // Let the server poll a few buckets while alice's deadline is still far away.
    await zoo.simulation.runFor(2 * TICK_MS);
    crashClient(attempt, 'alice');
    zoo.simulation.machine('alice').restart();
    attempt.record('alice reconnects and requests a timeout of 3000 ms');
    await zoo.settle(zoo.connect('alice', { sessionTimeoutMs: 3000, session: { id, password } }));
    await zoo.simulation.runFor(attempt.random.integer(2000));
    crashClient(attempt, 'alice');
    await expectExpiresOnTime(attempt, 'alice', 3000);
  },
);

simulated(
  {
    gap: '11.3',
    name: 'closing a session does not affect the others in its bucket',
    invariant: REMOVAL_IS_FINAL,
    points: 2,
    seeds: 8,
  },
  async (attempt) => {
    const zoo = attempt.server({ config: { tickTimeMs: TICK_MS } });
    await zoo.settle(zoo.start());
    const alice = await connectWithEphemeral(attempt, 'alice', 4000);
    await connectWithEphemeral(attempt, 'bob', 4000);
    crashClient(attempt, 'bob');
    attempt.record('alice closes her session');
    await zoo.settle(alice.close());
    await expectExpiresOnTime(attempt, 'bob', 4000);
    await zoo.simulation.runFor(10_000);
    expectExpired(attempt, 1);
  },
);

simulated(
  {
    gap: '11.4',
    name: 'after a pause, the server expires the sessions that became due',
    invariant: 'Every due session expires, however late the server polls.',
    points: 2,
    seeds: 8,
  },
  async (attempt) => {
    const zoo = attempt.server({ config: { tickTimeMs: TICK_MS } });
    await zoo.settle(zoo.start());
    await connectWithEphemeral(attempt, 'alice', 3000);
    crashClient(attempt, 'alice');
    await zoo.simulation.runFor(attempt.random.integer(1000));
    zoo.machine.freeze(6000 + attempt.random.integer(10_000));
    await expectExpiresOnTime(attempt, 'alice', 3000, zoo.simulation.nowMs + 16_000);
  },
);

simulated(
  {
    gap: '11.5',
    name: 'the server catches up after a three-day pause',
    invariant: 'Every due session expires, however late the server polls.',
    points: 2,
    seeds: 3,
    cornerCase: USE_A_LOOP,
  },
  async (attempt) => {
    const zoo = attempt.server({ config: { tickTimeMs: TICK_MS } });
    await zoo.settle(zoo.start());
    await connectWithEphemeral(attempt, 'alice', 3000);
    crashClient(attempt, 'alice');
    zoo.machine.freeze(3 * DAY_MS);
    await expectExpiresOnTime(attempt, 'alice', 3000, zoo.simulation.nowMs + 3 * DAY_MS);
    await connectAndExpire(attempt, 'bob');
  },
);

simulated(
  {
    gap: '11.5',
    name: 'the sessions of 40 clients that crash together expire once each',
    invariant: ATOMIC_EXPIRY,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    const zoo = attempt.server({ config: { tickTimeMs: TICK_MS } });
    await zoo.settle(zoo.start());
    const names = Array.from({ length: 40 }, (_, index) => `client${index + 1}`);
    await zoo.settle(Promise.all(names.map((name) => zoo.connect(name, { sessionTimeoutMs: 4000 }))));
    attempt.record(`all ${names.length} clients crash`);
    for (const name of names) zoo.simulation.machine(name).crash();
    await zoo.simulation.runFor(20_000);
    expectExpired(attempt, names.length);
  },
);

simulated(
  {
    gap: '11.1',
    name: 'sessions expire on time after a month of uptime',
    invariant: NEVER_EARLY,
    points: 2,
    seeds: 1,
    cornerCase: NO_BIT_OPERATORS,
  },
  async (attempt) => {
    const tickTimeMs = 60_000;
    const zoo = attempt.server({ config: { tickTimeMs } });
    await zoo.settle(zoo.start());
    attempt.record('the server is idle for 30 days');
    await zoo.simulation.runFor(30 * DAY_MS);
    await connectWithEphemeral(attempt, 'alice', 2 * tickTimeMs);
    crashClient(attempt, 'alice');
    await expectExpiresOnTime(attempt, 'alice', 2 * tickTimeMs, 0, tickTimeMs);
  },
);

const { largeIndex, longPause, ...ORDINARY_SITUATIONS } = QUEUE_SITUATIONS;

compared(
  {
    gap: '11.5',
    name: 'random call sequences give the same results as the reference',
    invariant: MATCHES_CONTRACT,
    situations: [...Object.values(ORDINARY_SITUATIONS), ...Object.values(EXPIRY_SITUATIONS)],
  },
  ORDINARY_COMPARISON,
);

const DAY_MS = 24 * 60 * 60 * 1000;

// ---------------------------------------------------------------------------------------------------- corner cases

compared(
  {
    gap: '11.5',
    name: 'random call sequences with weeks of uptime and long pauses',
    invariant: MATCHES_CONTRACT,
    situations: [largeIndex, longPause],
    cornerCase: `${NO_BIT_OPERATORS} ${USE_A_LOOP}`,
  },
  QUEUE_COMPARISON,
);
