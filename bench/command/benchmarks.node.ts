/** The table of benchmarks: what each one measures, about how long it takes, and how to run it. */
import { installedClients, measureClients } from '../clients/measure.node.js';
import { measureFanOut } from '../fanout/measure.node.js';
import {
  interleaveFailovers,
  interleaveStartUps,
  JVM_WARM_UP_FACTOR,
  type LoadCase,
  measureLoadRound,
  type Progress,
  warmUpCases,
} from '../interleave.node.js';
import { formatLoad, type LoadResult } from '../load/load-plan.js';
import { assertCanOpen } from '../load/open-files.node.js';
import { lockClients, measureLock } from '../lock/measure.node.js';
import { measureMemory } from '../memory/measure.node.js';
import { microBenchmarks, runMicro } from '../micro/run-micro.node.js';
import { column } from '../report/table.js';
import { measureRestarts } from '../restart/measure.node.js';
import { type BenchResults, DEFAULT_NODES, type Settings } from '../results.js';
import { type Competitor, isApache } from '../servers/competitors.node.js';
import { formatTopology, isStandalone, rolesOf, type Topology } from '../servers/topology.js';
import { measureStorage } from '../storage/measure.node.js';
import { measureSuccessors } from '../successors/measure.node.js';
import { workloads } from '../workloads.js';

/** What the command line asks for. */
export interface BenchPlan {
  readonly servers: readonly Competitor[];
  readonly settings: Settings;
  readonly cases: readonly LoadCase[];
  readonly topologies: readonly Topology[];
  readonly nodes: number;
  readonly waiters: number;
  /** The numbers of watching sessions. */
  readonly watchers: readonly number[];
  readonly progress: Progress;
}

/** Benchmarks add each result as soon as they have it, so that a failure loses none. */
export type PartialResults = { -readonly [Key in keyof BenchResults]: BenchResults[Key] };

export interface Benchmark {
  readonly summary: string;
  estimateSeconds(plan: BenchPlan): number;
  run(plan: BenchPlan, results: PartialResults): Promise<void>;
}

/** Time per load and round for connecting, waiting for idle and cleaning up. */
const RUN_OVERHEAD_SECONDS = 0.5;
const RUNS_PER_CLIENT = 7;

const fanOut: Benchmark = {
  summary: 'time from one write until the last watching session is notified',
  estimateSeconds: ({ servers, settings, watchers }) =>
    servers.length * settings.startUpRounds * watchers.reduce((sum, sessions) => sum + 3 + sessions / 2000, 0),
  async run({ watchers, servers, settings, progress }, results) {
    assertCanOpen(Math.max(...watchers));
    for (const sessions of watchers) {
      results.fanOut = [...results.fanOut, await measureFanOut(sessions, servers, settings, progress)];
    }
  },
};

const others: Readonly<Record<string, Benchmark>> = {
  startup: {
    summary: 'time from process start to the first session, and memory use',
    estimateSeconds: ({ servers, settings }) => servers.length * settings.startUpRounds,
    async run({ servers, settings, progress }, results) {
      results.startUp = await interleaveStartUps(servers, settings, progress);
    },
  },
  restart: {
    summary: 'time to the first session after kill -9 under write load',
    estimateSeconds: ({ servers, settings, nodes }) =>
      servers.length * settings.rounds * (10 + (40 * nodes) / DEFAULT_NODES),
    async run({ nodes, servers, settings, progress }, results) {
      results.restart = await measureRestarts(nodes, servers, settings, progress);
    },
  },
  failover: {
    summary: "time from the leader's fault to the next acknowledged write",
    estimateSeconds: ({ servers, settings }) =>
      servers.length * settings.startUpRounds * (settings.failover.fault === 'one-way' ? 30 : 6),
    async run({ servers, settings, progress }, results) {
      results.failover = await interleaveFailovers(servers, settings, progress);
    },
  },
  memory: {
    summary: 'memory per session (10,000 idle) and per watch (1,000,000)',
    estimateSeconds: ({ servers }) => servers.length * 60,
    async run({ servers, progress }, results) {
      for (const server of servers) results.memory = [...results.memory, await measureMemory(server, progress)];
    },
  },
  clients: {
    summary: 'compares Node.js and Python clients against our server',
    estimateSeconds: ({ settings }) => installedClients().length * RUNS_PER_CLIENT * secondsPerLoad(settings),
    async run({ settings, progress }, results) {
      results.clients = await measureClients(settings, progress);
    },
  },
  lock: {
    summary: "lock handovers under contention, with several clients' recipes",
    estimateSeconds: ({ settings }) => lockClients.length * settings.rounds * 15,
    async run({ waiters, settings, progress }, results) {
      results.lock = await measureLock(waiters, settings, progress);
    },
  },
  storage: {
    summary: 'a large tree: memory, writes during snapshots, and data file tools',
    estimateSeconds: ({ servers, settings }) => servers.length * settings.rounds * 70,
    async run({ nodes, servers, settings, progress }, results) {
      results.storage = await measureStorage(nodes, servers, settings, progress);
    },
  },
  successors: {
    summary: 'ZooKeeper and etcd: throughput, latency, memory and failover',
    estimateSeconds: ({ settings }) => settings.rounds * 300,
    async run({ settings, progress }, results) {
      results.successors = await measureSuccessors(settings, progress);
    },
  },
  micro: {
    summary: 'in-process microbenchmarks of functions, without a server',
    estimateSeconds: () => microBenchmarks.length * 2,
    async run({ progress }, results) {
      results.micro = runMicro(progress);
    },
  },
};

/** All but the workloads, which run together as `loadBenchmark`. */
export const benchmarks: ReadonlyMap<string, Benchmark> = new Map([
  ['fanout', fanOut],
  ...Object.entries(others).map(([name, benchmark]) => [name, onRealServers(benchmark)] as const),
]);

const withoutCeiling = (plan: BenchPlan): BenchPlan => ({
  ...plan,
  servers: plan.servers.filter((server) => server !== 'ceiling'),
});

function onRealServers({ summary, estimateSeconds, run }: Benchmark): Benchmark {
  return {
    summary,
    estimateSeconds: (plan) => estimateSeconds(withoutCeiling(plan)),
    run: (plan, results) => run(withoutCeiling(plan), results),
  };
}

export const loadBenchmark: Omit<Benchmark, 'summary'> = {
  estimateSeconds(plan) {
    const { servers, settings, topologies } = plan;
    const cases = topologies.flatMap((topology) => casesOn(topology, plan));
    const jvmWarmUps = (servers.filter(isApache).length * topologies.length * JVM_WARM_UP_FACTOR) / 2;
    const warmUps = servers.length * warmUpCases(cases).length + jvmWarmUps;
    const warmUpSeconds = settings.rounds * warmUps * settings.firstWarmUpSeconds;
    return warmUpSeconds + servers.length * cases.length * secondsPerLoad(settings);
  },
  async run(plan, results) {
    const { settings, topologies } = plan;
    for (const topology of topologies) {
      const isLarge = plan.cases.some(({ workload }) => workloads.get(workload)?.isLarge);
      const { servers } = isStandalone(topology) && !settings.isTls && !isLarge ? plan : withoutCeiling(plan);
      const size = topologies.length > 1 && formatTopology(topology);
      const cases = casesOn(topology, plan);
      const earlier = results.loads;
      const rounds: LoadResult[][][] = [];
      for (let round = 1; round <= settings.rounds; round++) {
        const progress: Progress = (text) => plan.progress(`round ${round} of ${settings.rounds}: ${text}`);
        rounds.push(await measureLoadRound(round, cases, topology, servers, settings, progress));
        const series = cases.map(({ workload, load, role }, i) => ({
          name: [workload, size, formatLoad(load), role].filter(Boolean).join(' '),
          rounds: column(rounds, i),
        }));
        results.loads = [...earlier, ...series];
      }
    }
  },
};

function casesOn(topology: Topology, { cases, settings }: BenchPlan): LoadCase[] {
  return cases.flatMap((each) =>
    settings.isPerRole && each.role === undefined ? rolesOf(topology).map((role) => ({ ...each, role })) : [each],
  );
}

function secondsPerLoad({ rounds, warmUpSeconds, measuredSeconds }: Settings): number {
  return rounds * (warmUpSeconds + measuredSeconds + RUN_OVERHEAD_SECONDS);
}
