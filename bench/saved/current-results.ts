/**
 * Selects the current result of every measurement from the saved runs, for README.md and for the site.
 *
 * Invariant: all figures of a measurement come from one run. A newer run without Apache's server replaces an older
 * comparison, because figures from different runs are not comparable.
 */
import { formatLoad, type Load, type LoadResult, parseLoad } from '../load/load-plan.js';
import { hasBusyGenerator } from '../report/report.js';
import {
  type BenchResults,
  DEFAULT_SETTINGS,
  type Machine,
  type MeasurementSeries,
  MIN_FAILOVER_MEMBERS,
} from '../results.js';
import { formatTopology, isStandalone, parseTopologies, type Role, type Topology } from '../servers/topology.js';
import { footprintMetric, loadMetrics, lockMetrics, type Metric, serverMetric } from './metrics.js';

export interface Measurement {
  /** Equal for two runs exactly if they measured the same thing. It is valid in a URL fragment. */
  readonly id: string;
  readonly kind: 'load' | 'failover' | 'startup' | 'memory' | 'lock';
  /** Null unless `kind` is `load`. */
  readonly setup: LoadSetup | null;
  /** What was measured, in the notation of the command line for a load, and otherwise in words. */
  readonly name: string;
  readonly metrics: readonly Metric[];
  readonly run: Run;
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
  readonly isGeneratorBusy: boolean;
}

export interface Run {
  /** ISO 8601. */
  readonly startedAt: string;
  readonly machine: Machine;
  readonly rounds: number;
  /** Null unless the run applied a load for a fixed time. */
  readonly timing: { readonly warmUpSeconds: number; readonly measuredSeconds: number } | null;
}

/** Returns the newest result of each measurement. Runs that did not include Zoowalk are ignored. */
export function currentResults(saved: readonly BenchResults[]): Measurement[] {
  const newestFirst = saved
    .filter(({ servers }) => servers.includes('ours'))
    .sort((a, b) => Date.parse(b.startedAt) - Date.parse(a.startedAt));
  const current = new Map<string, Measurement>();
  for (const measurement of newestFirst.flatMap(measurementsOf)) {
    if (!current.has(measurement.id)) current.set(measurement.id, measurement);
  }
  return [...current.values()];
}

/** Groups items by a key, in order of first appearance. */
export function groupBy<Item>(items: readonly Item[], keyOf: (item: Item) => string): [Item, ...Item[]][] {
  const groups = new Map<string, [Item, ...Item[]]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group) group.push(item);
    else groups.set(keyOf(item), [item]);
  }
  return [...groups.values()];
}

function measurementsOf(results: BenchResults): Measurement[] {
  return [
    ...results.loads.map((series) => loadMeasurement(results, series)),
    ...failoverMeasurements(results),
    ...startUpMeasurements(results),
    ...memoryMeasurements(results),
    ...lockMeasurements(results),
  ];
}

function loadMeasurement(results: BenchResults, series: MeasurementSeries<LoadResult>): Measurement {
  const setup = parseSetup(results, series);
  const { workload, load, topology, role, isTls } = setup;
  const { warmUpSeconds, measuredSeconds } = results.settings;
  const size = isStandalone(topology) ? null : formatTopology(topology);
  const options = [
    ...(size === null ? [] : [`--members ${size}`]),
    `--load ${formatLoad(load)}`,
    ...(role === null ? [] : ['--per-role']),
    ...(isTls ? ['--tls'] : []),
    ...optionUnlessDefault('--rounds', series.rounds.length, DEFAULT_SETTINGS.rounds),
    ...optionUnlessDefault('--seconds', measuredSeconds, DEFAULT_SETTINGS.measuredSeconds),
    ...optionUnlessDefault('--warm-up', warmUpSeconds, DEFAULT_SETTINGS.warmUpSeconds),
    ...versus(results),
  ];
  return {
    id: [workload, load.sessions, load.outstanding, size && `on-${size}`, role, isTls && 'tls']
      .filter(Boolean)
      .join('-'),
    kind: 'load',
    setup,
    name: `${workload} ${formatLoad(load)}`,
    metrics: loadMetrics(results.servers, series),
    run: { ...runOf(results, series.rounds.length), timing: { warmUpSeconds, measuredSeconds } },
    command: commandLine(workload, options),
  };
}

/** A series is named `workload [topology] load [role]`. It has the topology only if the run had several. */
function parseSetup({ settings }: BenchResults, series: MeasurementSeries<LoadResult>): LoadSetup {
  const [, workload, size, load, role] = /^(\S+)(?: ([\d+]+))? (\d+:\d+)(?: (\w+))?$/.exec(series.name) ?? [];
  if (workload === undefined || load === undefined) throw new Error(`cannot parse the result name "${series.name}"`);
  const [topology] = size === undefined ? (settings.layouts ?? []) : parseTopologies(size);
  return {
    workload,
    load: parseLoad(load),
    // The oldest results have neither field and are all standalone.
    topology: topology ?? { voters: settings.members ?? 1, observers: 0 },
    role: (role as Role | undefined) ?? null,
    isTls: settings.isTls ?? false,
    isGeneratorBusy: hasBusyGenerator(series),
  };
}

function failoverMeasurements(results: BenchResults): Measurement[] {
  const { failover, servers, settings } = results;
  if (!failover) return [];
  const members = Math.max(settings.members, MIN_FAILOVER_MEMBERS);
  const options = [
    ...optionUnlessDefault('--members', members, MIN_FAILOVER_MEMBERS),
    ...optionUnlessDefault('--rounds', failover.rounds.length, DEFAULT_SETTINGS.startUpRounds),
    ...versus(results),
  ];
  return [
    {
      id: `failover-on-${members}`,
      kind: 'failover',
      setup: null,
      name: `The leader of ${members} servers is killed`,
      metrics: [serverMetric('Time to the next write', 'ms', servers, failover.rounds, ({ failoverMs }) => failoverMs)],
      run: runOf(results, failover.rounds.length),
      command: commandLine('failover', options),
    },
  ];
}

function startUpMeasurements(results: BenchResults): Measurement[] {
  const { startUp, servers } = results;
  if (!startUp) return [];
  const { rounds } = startUp;
  const metrics = [serverMetric('Time to the first session', 'ms', servers, rounds, ({ startUpMs }) => startUpMs)];
  if (rounds.flat().every(({ rssBytes }) => rssBytes !== null)) {
    metrics.push(serverMetric('Resident memory', 'MB', servers, rounds, ({ rssBytes }) => (rssBytes ?? 0) / 1e6));
  }
  const options = [
    ...optionUnlessDefault('--rounds', rounds.length, DEFAULT_SETTINGS.startUpRounds),
    ...versus(results),
  ];
  return [
    {
      id: 'startup-empty',
      kind: 'startup',
      setup: null,
      name: 'A standalone server starts without data',
      metrics,
      run: runOf(results, rounds.length),
      command: commandLine('startup', options),
    },
  ];
}

function memoryMeasurements(results: BenchResults): Measurement[] {
  const { memory, servers } = results;
  const [first] = memory;
  if (first === undefined) return [];
  return (['sessions', 'watches'] as const).map((items) => ({
    id: `memory-${items}`,
    kind: 'memory',
    setup: null,
    name: `${first[items].count.toLocaleString('en-US')} ${items === 'sessions' ? 'idle sessions' : items}`,
    metrics: [
      footprintMetric(
        `Resident memory per ${items === 'sessions' ? 'session' : 'watch'}`,
        servers,
        memory.map((ofServer) => ofServer[items]),
      ),
    ],
    run: runOf(results, 1),
    command: commandLine('memory', versus(results)),
  }));
}

function lockMeasurements(results: BenchResults): Measurement[] {
  const rounds = results.lock?.rounds ?? [];
  const waiters = rounds[0]?.[0]?.count;
  if (waiters === undefined) return [];
  const options = [`--waiters ${waiters}`, ...optionUnlessDefault('--rounds', rounds.length, DEFAULT_SETTINGS.rounds)];
  return [
    {
      id: `lock-${waiters}`,
      kind: 'lock',
      setup: null,
      name: `${waiters.toLocaleString('en-US')} waiters for one lock`,
      metrics: lockMetrics(rounds),
      run: runOf(results, rounds.length),
      command: commandLine('lock', options),
    },
  ];
}

function runOf({ startedAt, machine }: BenchResults, rounds: number): Run {
  return { startedAt, machine, rounds, timing: null };
}

const versus = ({ servers }: BenchResults): string[] => (servers.includes('apache') ? ['--vs apache'] : []);

const optionUnlessDefault = (flag: string, value: number, byDefault: number): string[] =>
  value === byDefault ? [] : [`${flag} ${value}`];

const commandLine = (name: string, options: readonly string[]): string =>
  ['npm run bench', name, ...(options.length > 0 ? ['--', ...options] : [])].join(' ');
