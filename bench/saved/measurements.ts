/** Turns the published run into measurements: an ID, metrics, and the command that repeats it. */
import { formatLoad, isSustained, type Load, type LoadResult, parseLoad } from '../load/load-plan.js';
import { hasBusyGenerator, hasColdJvm } from '../report/load-tables.js';
import { geometricMean } from '../report/statistics.js';
import { column } from '../report/table.js';
import { type BenchResults, type MeasurementSeries, MIN_FAILOVER_MEMBERS, type PageRun } from '../results.js';
import { formatTopology, isStandalone, parseTopologies, type Role, type Topology } from '../servers/topology.js';
import {
  APACHE,
  CEILING,
  footprintMetric,
  type Lineup,
  loadMetrics,
  lockMetrics,
  type Metric,
  rateMetrics,
  restartMetrics,
  serverMetric,
} from './metrics.js';

export interface Measurement {
  /** Unique within a run, and valid in a URL fragment. */
  readonly id: string;
  readonly kind: 'load' | 'fanout' | 'failover' | 'startup' | 'restart' | 'memory' | 'lock';
  /** Null unless `kind` is `load`. */
  readonly setup: LoadSetup | null;
  /** What was measured, in the notation of the command line for a load, and otherwise in words. */
  readonly name: string;
  readonly metrics: readonly Metric[];
  /** Sentences that qualify the figures. */
  readonly notes: readonly string[];
  /** Repeats this measurement. */
  readonly command: string;
}

export interface LoadSetup {
  readonly workload: string;
  readonly load: Load;
  readonly topology: Topology;
  /** The role of the member that all sessions connected to, or null if they were spread over the members. */
  readonly role: Role | null;
  readonly isTls: boolean;
  /** Requests per second in an open loop, or null for a closed loop. */
  readonly rate: number | null;
  readonly isGeneratorBusy: boolean;
}

type Draft = Pick<Measurement, 'id' | 'kind' | 'name' | 'metrics'> & Partial<Measurement>;

const NETTY = 'Apache with Netty';
const SERVER_NAMES: Readonly<Record<string, string>> = {
  ours: 'Zoowalk',
  apache: APACHE,
  netty: NETTY,
  ceiling: CEILING,
};

const NETTY_NOTE = "Apache's figures are with Netty, which was faster than its default transport.";
const COLD_JVM_NOTE = "Apache's JVM was still compiling in most rounds, so it may be faster than shown.";

export function measurementsOf({ steps }: PageRun): Measurement[] {
  return steps.flatMap(({ args, results }) => {
    const servers = results.servers.map((server) => SERVER_NAMES[server] ?? server);
    return [
      ...results.loads.map((series) => loadMeasurement(results, servers, series)),
      ...fanOutMeasurements(results, servers),
      ...failoverMeasurements(results, servers),
      ...startUpMeasurements(results, servers),
      ...restartMeasurements(results, servers),
      ...memoryMeasurements(results, servers),
      ...lockMeasurements(results),
    ].map((draft) => ({ setup: null, notes: [], ...draft, command: `npm run bench ${args}` }));
  });
}

/** Keeps only the transport with which Apache's server had the higher throughput. */
function withFasterTransport(
  lineup: Lineup,
  { name, rounds }: MeasurementSeries<LoadResult>,
): { servers: Lineup; series: MeasurementSeries<LoadResult>; isNetty: boolean } {
  const [nio, netty] = [lineup.indexOf(APACHE), lineup.indexOf(NETTY)];
  if (nio < 0 || netty < 0) return { servers: lineup, series: { name, rounds }, isNetty: false };
  const throughputOf = (index: number): number => geometricMean(column(rounds, index).map((each) => each.opsPerSecond));
  const isNetty = throughputOf(netty) > throughputOf(nio);
  const series = { name, rounds: rounds.map((round) => round.toSpliced(isNetty ? nio : netty, 1)) };
  return { servers: lineup.toSpliced(netty, 1), series, isNetty };
}

function loadMeasurement(results: BenchResults, lineup: Lineup, measured: MeasurementSeries<LoadResult>): Draft {
  const { servers, series, isNetty } = withFasterTransport(lineup, measured);
  const setup = parseSetup(results, series);
  const { workload, load, topology, role, isTls, rate } = setup;
  const size = isStandalone(topology) ? null : formatTopology(topology);
  return {
    id: [workload, load.sessions, load.outstanding, size && `on-${size}`, role, isTls && 'tls', rate && `at-${rate}`]
      .filter(Boolean)
      .join('-'),
    kind: 'load',
    setup,
    name: `${workload} ${formatLoad(load)}`,
    metrics: (rate === null ? loadMetrics : rateMetrics)(servers, series),
    notes: [
      ...serversWhere(servers, series, (result) => rate !== null && !isSustained(result, rate)).map(
        (server) => `${server} did not sustain the rate in every round, so its latency includes a growing backlog.`,
      ),
      ...(isNetty ? [NETTY_NOTE] : []),
      ...(hasColdJvm(series) ? [COLD_JVM_NOTE] : []),
    ],
  };
}

/** A series is named `workload [topology] load [role]`. It has the topology only if the run had several. */
function parseSetup({ settings }: BenchResults, series: MeasurementSeries<LoadResult>): LoadSetup {
  const [, workload, size, load, role] = /^(\S+)(?: ([\d+]+))? (\d+:\d+)(?: (\w+))?$/.exec(series.name) ?? [];
  if (workload === undefined || load === undefined) throw new Error(`cannot parse the result name "${series.name}"`);
  const [topology] = size === undefined ? settings.layouts : parseTopologies(size);
  return {
    workload,
    load: parseLoad(load),
    topology: topology ?? { voters: settings.members, observers: 0 },
    role: (role as Role | undefined) ?? null,
    isTls: settings.isTls,
    rate: settings.rate ?? null,
    isGeneratorBusy: hasBusyGenerator(series),
  };
}

function fanOutMeasurements({ fanOut }: BenchResults, servers: Lineup): Draft[] {
  return fanOut.map(({ rounds }) => {
    const sessions = rounds[0]?.[0]?.sessions ?? 0;
    return {
      id: `fanout-${sessions}`,
      kind: 'fanout',
      name: `${sessions.toLocaleString('en-US')} watching sessions`,
      metrics: [
        serverMetric('Time to the last notification', 'ms', servers, rounds, (result) => result.lastNotifiedMs),
      ],
    };
  });
}

function failoverMeasurements({ failover, settings }: BenchResults, servers: Lineup): Draft[] {
  if (!failover) return [];
  const isOneWay = settings.failover.fault === 'one-way';
  const members = Math.max(settings.members, MIN_FAILOVER_MEMBERS);
  return [
    {
      id: `failover-on-${members}${isOneWay ? '-one-way' : ''}`,
      kind: 'failover',
      name: `The leader of ${members} servers ${isOneWay ? 'can send but not receive' : 'is killed'}`,
      metrics: [serverMetric('Time to the next write', 'ms', servers, failover.rounds, ({ failoverMs }) => failoverMs)],
      notes: serversWhere(servers, failover, ({ isTimedOut }) => isTimedOut).map(
        (server) => `${server} did not recover in every round, so its time is a lower bound.`,
      ),
    },
  ];
}

function restartMeasurements({ restart }: BenchResults, servers: Lineup): Draft[] {
  const nodes = restart?.rounds[0]?.[0]?.nodes;
  if (!restart || nodes === undefined) return [];
  const name = `${nodes.toLocaleString('en-US')} znodes`;
  return [{ id: `restart-${nodes}`, kind: 'restart', name, metrics: restartMetrics(servers, restart) }];
}

function startUpMeasurements({ startUp }: BenchResults, servers: Lineup): Draft[] {
  if (!startUp) return [];
  const { rounds } = startUp;
  const metrics = [serverMetric('Time to the first session', 'ms', servers, rounds, ({ startUpMs }) => startUpMs)];
  if (rounds.flat().every(({ rssBytes }) => rssBytes !== null)) {
    metrics.push(serverMetric('Resident memory', 'MB', servers, rounds, ({ rssBytes }) => (rssBytes ?? 0) / 1e6));
  }
  return [{ id: 'startup-empty', kind: 'startup', name: 'Startup without data', metrics }];
}

function memoryMeasurements({ memory }: BenchResults, servers: Lineup): Draft[] {
  const [first] = memory;
  if (first === undefined) return [];
  return (['sessions', 'watches'] as const).map((items) => ({
    id: `memory-${items}`,
    kind: 'memory',
    name: `${first[items].count.toLocaleString('en-US')} ${items === 'sessions' ? 'idle sessions' : items}`,
    metrics: [
      footprintMetric(
        `Resident memory per ${items === 'sessions' ? 'session' : 'watch'}`,
        servers,
        memory.map((ofServer) => ofServer[items]),
      ),
    ],
  }));
}

function lockMeasurements({ lock }: BenchResults): Draft[] {
  const waiters = lock?.rounds[0]?.[0]?.count;
  if (!lock || waiters === undefined) return [];
  const name = `${waiters.toLocaleString('en-US')} lock waiters`;
  return [{ id: `lock-${waiters}`, kind: 'lock', name, metrics: lockMetrics(lock.rounds) }];
}

/** The names of the servers for which the condition holds in at least one round. */
function serversWhere<Result>(
  servers: Lineup,
  { rounds }: MeasurementSeries<Result>,
  condition: (result: Result) => boolean,
): string[] {
  return servers.filter((_, index) =>
    rounds.some((round) => index < round.length && condition(round[index] as Result)),
  );
}
