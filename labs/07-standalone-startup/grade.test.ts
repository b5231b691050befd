/** The checks of lab 7. The starter is correct, so only the budgets have points. */
import { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { roundCost } from '../runner/checks/budget.js';
import { type BudgetOptions, budget, simulated, unit } from '../runner/checks/checks.js';
import { oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { writeThroughCrashes } from './grade-crashes.js';
import { ModelServer, type ServerOptions } from './grade-server.js';
import { limitsOf, measure, type Workload } from './grade-workloads.js';

const DURABLE = 'Each write is passed on once, in order, and only after an fsync has made it durable.';
const ANSWERED = 'Every write is answered, whenever it arrives.';
const BOUNDED = 'A batch has at least one write, and at most maxBatchSize.';
const STOPS = 'After a stop or a failure, no fsync begins and no write is passed on. A failure is reported once.';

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
  expectFailure(attempt, { failingApply: 2 }),
);

unit({ gap: '07.4', name: 'a failed fsync is never acknowledged', invariant: STOPS, points: 0 }, (attempt) =>
  expectFailure(attempt, { failingFsync: 1 }),
);

/** The bursts are 1.5 ms apart, so the second arrives during the first one's fsync. */
function runBursts(server: ModelServer, counts: readonly number[]): Promise<void> {
  for (const [index, count] of counts.entries()) server.receiveAt(index * 1.5, count);
  return server.run(counts.reduce((sum, count) => sum + count));
}

async function expectFailure(attempt: Attempt, options: ServerOptions): Promise<void> {
  const server = new ModelServer(attempt, options);
  await runBursts(server, [3, 1]);
  attempt.equal(server.failures.length, 1, 'the number of calls of onFailure');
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
    name: 'random arrivals, also with the subclass and in an ensemble',
    invariant: `${DURABLE} ${ANSWERED}`,
    points: 0,
    seeds: 36,
    situations: [DURING_FSYNC, FROM_CALLBACK, BACKLOG],
  },
  async (attempt) => {
    const random = new SeededRandom(attempt.seed);
    const subclass = ([undefined, 'flushes at once', 'postpones'] as const)[attempt.seed % 3];
    const hasBacklog = attempt.seed % 12 === 0;
    const isMember = random.integer(4) === 0;
    const maxBatchSize = hasBacklog ? 1000 : oneOf(random, [0, 1, 3, 1000]);
    const role = isMember ? 'an ensemble member, which appends each write itself' : 'a standalone server';
    attempt.record(`${role}; maxBatchSize ${maxBatchSize}${subclass ? `; the subclass ${subclass}` : ''}`);
    let fromCallback = 6;
    const server: ModelServer = new ModelServer(attempt, {
      maxBatchSize,
      isMember,
      subclass,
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

// ------------------------------------------------------------------------------------------------ targets

const PIPELINED: Workload = { clients: 30, depth: 16, rounds: 12, rampUpMs: 4 };
const ALONE: Workload = { clients: 1, depth: 1, rounds: 100, rampUpMs: 0 };
const BURST: Workload = { clients: 20, depth: 1, rounds: 1, rampUpMs: 0 };
const WAITING: Workload = { clients: 30, depth: 1, rounds: 40, rampUpMs: 4 };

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

function throughput(workload: Workload, target: Target): void {
  const invariant = 'Throughput is set by the busiest resource, or by the time that the resources wait for each other.';
  const ideal = limitsOf(workload).writesPerSecond;
  budget({ ...target, invariant, unit: 'writes per second', isMinimum: true, ideal }, async (attempt) => {
    const { writesPerSecond, timeline } = await measure(attempt, workload);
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
