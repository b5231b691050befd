/** Turns one saved run into measurements: an ID, metrics, and the command that repeats it. */
import { formatLoad, isSustained, type Load, type LoadResult, parseLoad } from '../load/load-plan.js';
import { hasBusyGenerator } from '../report/load-tables.js';
import {
  type BenchResults,
  DEFAULT_NODES,
  DEFAULT_SETTINGS,
  type Machine,
  type MeasurementSeries,
  MIN_FAILOVER_MEMBERS,
} from '../results.js';
import { formatTopology, isStandalone, parseTopologies, type Role, type Topology } from '../servers/topology.js';
import {
  footprintMetric,
  type Lineup,
  loadMetrics,
  lockMetrics,
  type Metric,
  rateMetrics,
  restartMetrics,
  serverMetric,
} from './metrics.js';
import { type RunView, type VariantKind, viewsOf } from './views.js';

export interface Measurement {
  /** Equal for two runs exactly if they measured the same thing. It is valid in a URL fragment. */
  readonly id: string;
  readonly kind: 'load' | 'failover' | 'startup' | 'restart' | 'memory' | 'lock';
  /** The kind of variant that Zoowalk is compared with, or null for a result of the main tables. */
  readonly variantKind: VariantKind | null;
  /** Null unless `kind` is `load`. */
  readonly setup: LoadSetup | null;
  /** What was measured, in the notation of the command line for a load, and otherwise in words. */
  readonly name: string;
  readonly metrics: readonly Metric[];
  /** Sentences that qualify the figures. */
  readonly notes: readonly string[];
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
  /** Requests per second in an open loop, or null for a closed loop. */
  readonly rate: number | null;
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

type Draft = Omit<Measurement, 'variantKind' | 'notes'> & Partial<Pick<Measurement, 'notes'>>;

export function measurementsOf(results: BenchResults): Measurement[] {
  const ofServers = viewsOf(results).flatMap((view) =>
    [
      ...results.loads.map((series) => loadMeasurement(view, series)),
      ...failoverMeasurements(view),
      ...startUpMeasurements(view),
      ...restartMeasurements(view),
      ...memoryMeasurements(view),
    ].map((draft) => complete(draft, view.variantKind)),
  );
  // The lock benchmark compares clients, and ignores `--vs` and `--node`.
  return [...ofServers, ...lockMeasurements(results).map((draft) => complete(draft, null))];
}

function complete(draft: Draft, variantKind: VariantKind | null): Measurement {
  return { notes: [], ...draft, variantKind, id: variantKind === null ? draft.id : `${draft.id}-vs-${variantKind}` };
}

function loadMeasurement(view: RunView, series: MeasurementSeries<LoadResult>): Draft {
  const { results, servers } = view;
  const setup = parseSetup(results, series);
  const { workload, load, topology, role, isTls, rate } = setup;
  const { warmUpSeconds, measuredSeconds } = results.settings;
  const size = isStandalone(topology) ? null : formatTopology(topology);
  const options = [
    ...(size === null ? [] : [`--members ${size}`]),
    `--load ${formatLoad(load)}`,
    ...(rate === null ? [] : [`--rate ${rate}`]),
    ...(role === null ? [] : ['--per-role']),
    ...(isTls ? ['--tls'] : []),
    ...optionUnlessDefault('--rounds', series.rounds.length, DEFAULT_SETTINGS.rounds),
    ...optionUnlessDefault('--seconds', measuredSeconds, DEFAULT_SETTINGS.measuredSeconds),
    ...optionUnlessDefault('--warm-up', warmUpSeconds, DEFAULT_SETTINGS.warmUpSeconds),
    ...view.options,
  ];
  return {
    id: [workload, load.sessions, load.outstanding, size && `on-${size}`, role, isTls && 'tls', rate && `at-${rate}`]
      .filter(Boolean)
      .join('-'),
    kind: 'load',
    setup,
    name: `${workload} ${formatLoad(load)}`,
    metrics: (rate === null ? loadMetrics : rateMetrics)(servers, series),
    notes: serversWhere(servers, series, (result) => rate !== null && !isSustained(result, rate)).map(
      (server) => `${server} did not sustain the rate in every round, so its latency includes a growing backlog.`,
    ),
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
    rate: settings.rate ?? null,
    isGeneratorBusy: hasBusyGenerator(series),
  };
}

function failoverMeasurements(view: RunView): Draft[] {
  const { results, servers } = view;
  const { failover, settings } = results;
  if (!failover) return [];
  const oneWay = settings.failover?.fault === 'one-way' ? settings.failover : null;
  const members = Math.max(settings.members, MIN_FAILOVER_MEMBERS);
  const options = [
    ...optionUnlessDefault('--members', members, MIN_FAILOVER_MEMBERS),
    ...(oneWay ? ['--fault one-way'] : []),
    ...optionUnlessDefault('--rounds', failover.rounds.length, DEFAULT_SETTINGS.startUpRounds),
    ...view.options,
  ];
  return [
    {
      id: `failover-on-${members}${oneWay ? '-one-way' : ''}`,
      kind: 'failover',
      setup: null,
      name: `The leader of ${members} servers ${oneWay ? 'can send but not receive' : 'is killed'}`,
      metrics: [serverMetric('Time to the next write', 'ms', servers, failover.rounds, ({ failoverMs }) => failoverMs)],
      notes: [
        ...(oneWay ? [`tickTime was ${oneWay.tickTimeMs} ms and syncLimit was ${oneWay.syncLimit} ticks.`] : []),
        ...serversWhere(servers, failover, ({ isTimedOut }) => isTimedOut === true).map(
          (server) => `${server} did not recover in every round, so its time is a lower bound.`,
        ),
      ],
      run: runOf(results, failover.rounds.length),
      command: commandLine('failover', options),
    },
  ];
}

function restartMeasurements(view: RunView): Draft[] {
  const { restart } = view.results;
  const nodes = restart?.rounds[0]?.[0]?.nodes;
  if (!restart || nodes === undefined) return [];
  const options = [
    ...optionUnlessDefault('--nodes', nodes, DEFAULT_NODES),
    ...optionUnlessDefault('--rounds', restart.rounds.length, DEFAULT_SETTINGS.rounds),
    ...view.options,
  ];
  return [
    {
      id: `restart-${nodes}`,
      kind: 'restart',
      setup: null,
      name: `A server with ${nodes.toLocaleString('en-US')} znodes is killed under write load`,
      metrics: restartMetrics(view.servers, restart),
      run: runOf(view.results, restart.rounds.length),
      command: commandLine('restart', options),
    },
  ];
}

function startUpMeasurements(view: RunView): Draft[] {
  const { results, servers } = view;
  const { startUp } = results;
  if (!startUp) return [];
  const { rounds } = startUp;
  const metrics = [serverMetric('Time to the first session', 'ms', servers, rounds, ({ startUpMs }) => startUpMs)];
  if (rounds.flat().every(({ rssBytes }) => rssBytes !== null)) {
    metrics.push(serverMetric('Resident memory', 'MB', servers, rounds, ({ rssBytes }) => (rssBytes ?? 0) / 1e6));
  }
  const options = [...optionUnlessDefault('--rounds', rounds.length, DEFAULT_SETTINGS.startUpRounds), ...view.options];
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

function memoryMeasurements(view: RunView): Draft[] {
  const { results, servers } = view;
  const { memory } = results;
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
    command: commandLine('memory', view.options),
  }));
}

function lockMeasurements(results: BenchResults): Draft[] {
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

/** The names of the servers for which the condition holds in at least one round. */
function serversWhere<Result>(
  { ours, others }: Lineup,
  { rounds }: MeasurementSeries<Result>,
  condition: (result: Result) => boolean,
): string[] {
  return [{ name: 'Zoowalk', index: ours }, ...others]
    .filter(({ index }) => rounds.some((round) => condition(round[index] as Result)))
    .map(({ name }) => name);
}

const optionUnlessDefault = (flag: string, value: number, byDefault: number): string[] =>
  value === byDefault ? [] : [`${flag} ${value}`];

const commandLine = (name: string, options: readonly string[]): string =>
  ['npm run bench', name, ...(options.length > 0 ? ['--', ...options] : [])].join(' ');
