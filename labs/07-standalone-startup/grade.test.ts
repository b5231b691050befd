/** The checks of lab 7. The starter is correct, so only the budgets have points. */
import { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { formatCount, roundCost } from '../runner/checks/budget.js';
import { type BudgetOptions, budget, simulated, unit } from '../runner/checks/checks.js';
import { oneOf } from '../runner/checks/comparison.js';
import { host } from '../runner/checks/host.js';
import { reach } from '../runner/checks/situations.js';
import { writeThroughCrashes } from './grade-crashes.js';
import { ModelServer, type ServerOptions } from './grade-server.js';
import { limitsOf, measure, type Workload } from './grade-workloads.js';

const DURABLE = 'Each write is passed on once, in order, and only after an fsync has made it durable.';
const ANSWERED = 'Every write is answered, whenever it arrives.';
const BOUNDED = 'A batch has at least one write, and at most maxBatchSize.';
const STOPS =
  'After a stop or a failure, nothing is appended, fsynced or passed on. Only the first failure before a stop is reported.';
const STALLS = 'flushElapsedMs() is the age of the fsync in flight. A server uses it to detect a stalled disk.';

// ------------------------------------------------------------------------------------------- unit checks

unit({ gap: '07.1', name: 'a write is answered after its fsync', invariant: DURABLE, points: 0 }, (attempt) =>
  runBursts(new ModelServer(attempt), [1]),
);

unit({ gap: '07.2', name: 'writes are answered in order', invariant: DURABLE, points: 0 }, (attempt) =>
  runBursts(new ModelServer(attempt), [3]),
);

unit(
  { gap: '07.3', name: 'a write during an fsync waits for the next one', invariant: DURABLE, points: 0 },
  (attempt) => runBursts(new ModelServer(attempt), [1, 1]),
);

unit({ gap: '07.4', name: 'a stop during an fsync ends all work', invariant: STOPS, points: 0 }, async (attempt) => {
  let elapsedMs = 0;
  const server: ModelServer = new ModelServer(attempt, {
    onFsync: () =>
      server.loop.schedule(1, () => {
        elapsedMs = server.processor.flushElapsedMs();
        server.receive();
        server.stop();
      }),
  });
  await runBursts(server, [1]);
  attempt.equal(Math.round(elapsedMs), 1, 'flushElapsedMs(), 1 ms into the fsync');
  attempt.equal(server.processor.flushElapsedMs(), 0, 'flushElapsedMs() after the fsync');
});

unit(
  { gap: '07.1', name: 'maxBatchSize limits a batch, unless it is 0', invariant: BOUNDED, points: 0 },
  async (attempt) => {
    for (const maxBatchSize of [2, 0]) {
      attempt.record(`a new processor, with maxBatchSize ${maxBatchSize}`);
      await runBursts(new ModelServer(attempt, { maxBatchSize }), [3]);
    }
  },
);

unit({ gap: '07.2', name: 'an error of the next processor stops the batch', invariant: STOPS, points: 0 }, (attempt) =>
  runBursts(new ModelServer(attempt, { failingApply: 2 }), [3, 1]),
);

unit({ gap: '07.4', name: 'a failed fsync is never acknowledged', invariant: STOPS, points: 0 }, (attempt) =>
  runBursts(new ModelServer(attempt, { failingFsync: 1 }), [3, 1]),
);

unit({ gap: '07.4', name: 'a stalled fsync shows in flushElapsedMs', invariant: STALLS, points: 0 }, (attempt) => {
  attempt.record('the second fsync takes 12 seconds, during which the wall clock is set back');
  const durationsUs = [2000, 12e6];
  const server = new ModelServer(attempt, { fsyncUs: () => durationsUs.shift() ?? 2000, patienceUs: 13e6 });
  server.loop.at(6e6, () => {
    server.loop.wallOffsetMs = -3_600_000;
  });
  server.receiveAt(11_000);
  return runBursts(server, [1, 1]);
});

/** By default, the second burst arrives during the first one's fsync. */
function runBursts(server: ModelServer, counts: readonly number[], intervalMs = 1.5): Promise<void> {
  for (const [index, count] of counts.entries()) server.receiveAt(index * intervalMs, count);
  return server.run(counts.reduce((sum, count) => sum + count));
}

// --------------------------------------------------------------------------------------- simulated checks

simulated(
  { gap: '07.1', name: 'acknowledged writes survive power failures', invariant: DURABLE, points: 0, seeds: 3 },
  (attempt) => writeThroughCrashes(attempt, attempt.seed % 3 === 0 ? { maxBatchSize: 3 } : {}),
);

const DURING_FSYNC = 'a write arrives during an fsync';
const FROM_CALLBACK = 'a write arrives from onBatchDone';
const BACKLOG = 'more than 1,000 writes are queued';

simulated(
  {
    gap: '07.4',
    name: 'random arrivals, also with a flush delay and in an ensemble',
    invariant: `${DURABLE} ${ANSWERED}`,
    points: 0,
    seeds: 36,
    situations: [DURING_FSYNC, FROM_CALLBACK, BACKLOG],
  },
  async (attempt) => {
    const random = new SeededRandom(attempt.seed);
    const hasFlushDelay = attempt.seed % 3 === 2;
    const hasBacklog = attempt.seed % 12 === 0;
    const isMember = random.integer(4) === 0;
    const maxBatchSize = hasBacklog ? 1000 : oneOf(random, [0, 1, 3, 1000]);
    let fromCallback = 6;
    const server: ModelServer = describedServer(attempt, {
      maxBatchSize,
      isMember,
      hasFlushDelay,
      isSilent: hasBacklog,
      // A server reads from the connections that back-pressure had paused.
      onBatchDone: () => {
        if (fromCallback === 0 || random.integer(3) > 0) return;
        reach(FROM_CALLBACK);
        fromCallback--;
        server.receive();
      },
    });
    let total = 0;
    for (let burst = 0, atUs = 0; burst < 12; burst++, atUs += oneOf(random, [0, 300, 1100, 2000, 9000])) {
      const count = hasBacklog && burst === 6 ? 1200 : oneOf(random, [1, 1, 2, 7]);
      total += count;
      server.loop.at(atUs, () => {
        if (server.isSyncing) reach(DURING_FSYNC);
        if (count > 1000) reach(BACKLOG);
        server.receive(count);
      });
    }
    await server.run(total);
  },
);

const ENDINGS = [
  'the run continues',
  'the next processor calls process',
  'the next processor calls stop',
  'the next processor calls stop, and throws on the next write',
  'onBatchDone calls stop',
  'stop is called in the turn in which it arrives',
  'stop is called in the next turn',
  'the next processor throws',
  'its fsync fails',
] as const;

simulated(
  {
    gap: '07.4',
    name: 'large batches, fast and slow disks, stops and failures',
    invariant: `${DURABLE} ${STOPS}`,
    points: 0,
    seeds: 12 * ENDINGS.length,
  },
  async (attempt) => {
    const random = new SeededRandom(attempt.seed);
    const isLarge = Math.floor(attempt.seed / ENDINGS.length) % 3 === 0;
    const bursts = Array.from({ length: 6 }, () => oneOf(random, isLarge ? [1, 1, 40, 300, 2500] : [1, 2, 7]));
    const chosen = 1 + random.integer(bursts.reduce((sum, count) => sum + count));
    const ending = ENDINGS[attempt.seed % ENDINGS.length];
    attempt.record(`bursts of ${bursts.join(', ')} writes; at write ${chosen}, ${ending}`);
    const server: ModelServer = describedServer(attempt, {
      maxBatchSize: oneOf(random, isLarge ? [0, 0, 200, 1000] : [0, 1, 3, 1000]),
      isMember: random.integer(3) === 0,
      hasFlushDelay: random.integer(4) === 0,
      isSilent: isLarge,
      closesLog: random.integer(2) === 0,
      fsyncUs: () => oneOf(random, [0, 50, 50, 2000, 30_000]),
      ...(ending === 'the next processor throws' && { failingApply: chosen }),
      ...(ending === 'the next processor calls stop, and throws on the next write' && { failingApply: chosen + 1 }),
      ...(ending === 'its fsync fails' && { failingFsync: chosen }),
      onReceive: (write) => {
        if (write === chosen && ending === 'stop is called in the turn in which it arrives') server.stop();
      },
      onApply: (write) => {
        if (write >= chosen && write < chosen + 3 && ending === 'the next processor calls process') server.receive();
        if (write === chosen && ending?.startsWith('the next processor calls stop')) server.stop();
        if (write === chosen && ending === 'stop is called in the next turn') server.loop.at(0, () => server.stop());
      },
      onBatchDone: () => {
        if (server.counts.applied >= chosen && ending === 'onBatchDone calls stop') server.stop();
      },
    });
    await runBursts(server, bursts, oneOf(random, [0.03, 1, 5]));
  },
);

interface Backlog extends ServerOptions {
  /** How many writes are waiting for the next fsync, at least. */
  readonly queued: number;
  readonly fsyncMs?: number;
  /** The load continues until the first reply after this many fsyncs. */
  readonly fsyncs?: number;
}

/** The default `globalOutstandingLimit` is 1,000, but an operator can raise it, and it does not bound a follower's queue. */
const BACKLOGS: readonly Backlog[] = [
  ...[40, 400, 1000, 1400, 12_000].flatMap((queued) => [
    { queued, maxBatchSize: 1000 },
    { queued, maxBatchSize: 0 },
    { queued, maxBatchSize: 0, isMember: true },
  ]),
  { queued: 40, maxBatchSize: 1, fsyncMs: 0.5 },
  { queued: 12_000, maxBatchSize: 20, fsyncMs: 60, fsyncs: 1100 },
  { queued: 20, maxBatchSize: 0, isMember: true, fsyncMs: 60, fsyncs: 1100 },
];

simulated(
  {
    gap: '07.3',
    name: 'replies do not wait for a pause in the load',
    invariant: ANSWERED,
    points: 0,
    seeds: BACKLOGS.length + 1,
  },
  (attempt) => {
    const backlog = BACKLOGS[attempt.seed % (BACKLOGS.length + 1)];
    if (backlog) return runBacklog(attempt, backlog);
    attempt.record('a write arrives every 0.4 ms, for 200 ms');
    const server = new ModelServer(attempt, { patienceUs: 100_000, isSilent: true });
    return runBursts(server, Array(500).fill(1), 0.4);
  },
);

/** Refills the queue however fast the processor works. The run ends with a stop, because a slow one cannot drain it. */
function runBacklog(attempt: Attempt, { queued, fsyncMs = 2, fsyncs = 12, ...options }: Backlog): Promise<void> {
  let started = 0;
  let covered = 0;
  let answeredBefore = 0;
  const server: ModelServer = describedServer(attempt, {
    ...options,
    isSilent: true,
    // Generous, because a bounded number of batches may share their replies.
    patienceUs: 5_000_000,
    fsyncUs: () => fsyncMs * 1000,
    onFsync: () => {
      covered = server.counts.appended;
      if (++started <= fsyncs) answeredBefore = server.counts.answered;
    },
  });
  const refill = (): void => {
    server.receive(Math.max(1, covered + queued - server.counts.received));
    if (started >= fsyncs && server.counts.answered > answeredBefore) server.stop();
    else server.loop.at(server.loop.nowUs + (fsyncMs * 1000) / 3, refill);
  };
  attempt.record(`the load never pauses: new writes keep ${formatCount(queued)} queued; an fsync takes ${fsyncMs} ms`);
  server.loop.at(0, refill);
  return server.run(Number.POSITIVE_INFINITY);
}

function describedServer(attempt: Attempt, options: ServerOptions): ModelServer {
  const role = options.isMember ? 'an ensemble member, which appends each write itself' : 'a standalone server';
  attempt.record(`${role}; maxBatchSize ${options.maxBatchSize}${options.hasFlushDelay ? '; a flush delay' : ''}`);
  return new ModelServer(attempt, options);
}

// ------------------------------------------------------------------------------------------------ targets

const PIPELINED: Workload = { clients: 30, depth: 16, rounds: 12, rampUpMs: 4 };
const ALONE: Workload = { clients: 1, depth: 1, rounds: 100, rampUpMs: 0 };
const BURST: Workload = { clients: 20, depth: 1, rounds: 1, rampUpMs: 0 };
const WAITING: Workload = { clients: 30, depth: 1, rounds: 40, rampUpMs: 4 };
/** As many writes per second as the reference completes for `WAITING`, so the size of a batch does not tell them apart. */
const PASSING: Workload = { clients: 3000, depth: 1, rounds: 1, rampUpMs: 400 };
const PASSING_P99_MS = 5;

type Target = Omit<BudgetOptions, 'invariant' | 'unit'>;

const PIPELINED_TARGET = { name: '30 clients with 16 writes outstanding each', reference: 106_281 };

throughput(PIPELINED, { ...PIPELINED_TARGET, gap: '07.1', points: 6, limit: 25_000 });
throughput(PIPELINED, { ...PIPELINED_TARGET, gap: '07.2', points: 6, limit: 65_000 });
latency(ALONE, {
  gap: '07.3',
  name: 'one client that waits for each reply',
  points: 3,
  reference: 2.54,
  limit: 2.7,
  leaderboard: 'One client (p99 in ms)',
});
latency(BURST, {
  gap: '07.3',
  name: '20 clients that write at the same moment',
  points: 3,
  reference: 3.03,
  limit: 3.3,
});
throughput(PIPELINED, {
  ...PIPELINED_TARGET,
  gap: '07.4',
  points: 4,
  limit: 95_000,
  leaderboard: 'Pipelining clients (writes per second)',
});
throughput(WAITING, {
  gap: '07.4',
  name: '30 clients that wait for each reply',
  points: 2,
  reference: 7357,
  limit: 7000,
  leaderboard: 'Waiting clients (writes per second)',
});

budget(
  {
    gap: '07.4',
    name: 'the challenge: speed up m6 without delaying clients that write only once',
    invariant: 'Waiting for more writes helps if the clients come back, and only adds latency if they do not.',
    unit: 'writes per second',
    points: 0,
    isMinimum: true,
    isChallenge: true,
    reference: 7357,
    limit: 9000,
    ideal: limitsOf(WAITING).writesPerSecond,
  },
  async (attempt) => {
    const { p99Ms, timeline } = await measure(attempt, PASSING);
    const note = `p99 latency of one-time clients: ${formatCount(roundCost(p99Ms))} ms`;
    if (p99Ms > PASSING_P99_MS && host().selection.fsyncMs === undefined)
      return { used: 0, timeline, note: `${note}; above ${PASSING_P99_MS} ms, no write counts` };
    return { used: (await measure(attempt, WAITING)).writesPerSecond, timeline, note };
  },
);

function throughput(workload: Workload, target: Target): void {
  const invariant = 'Throughput is set by the busiest resource, or by the time that the resources wait for each other.';
  const ideal = limitsOf(workload).writesPerSecond;
  budget({ ...target, invariant, unit: 'writes per second', isMinimum: true, ideal }, async (attempt) => {
    const { writesPerSecond, timeline } = await measure(attempt, workload);
    if (writesPerSecond >= target.limit && host().selection.fsyncMs === undefined) {
      const member = await measure(attempt, { ...workload, isMember: true });
      const note = 'in an ensemble, where maxBatchSize is 0 and there is no append';
      if (member.writesPerSecond < target.limit)
        return { used: member.writesPerSecond, timeline: member.timeline, note };
    }
    return { used: writesPerSecond, timeline };
  });
}

function latency(workload: Workload, target: Target): void {
  const invariant = 'On an idle server, a write should take little more than a round trip and one fsync.';
  const ideal = roundCost(limitsOf(workload).p99Ms);
  budget({ ...target, invariant, unit: 'p99 latency in ms', ideal }, async (attempt) => {
    const { p99Ms, timeline } = await measure(attempt, workload);
    return { used: p99Ms, timeline };
  });
}
