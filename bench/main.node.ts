/**
 * The benchmark command: `npm run bench [name…] -- [options]`. README.md explains how to read the results.
 *
 * Exit codes: 0 success, 1 a run failed, 2 usage error.
 */
import { join, relative } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { installedClients, measureClients } from './clients/measure.node.js';
import { interleaveFailovers, interleaveLoads, interleaveStartUps } from './interleave.node.js';
import { type Load, type LoadResult, parseLoad } from './load/load-plan.js';
import { lockClients, measureLock } from './lock/measure.node.js';
import { measureMemory } from './memory/measure.node.js';
import { microBenchmarks, runMicro } from './micro/run-micro.node.js';
import { currentCommit, describeMachine } from './report/machine.node.js';
import { formatReport } from './report/report.js';
import { repositoryRoot } from './repository.node.js';
import {
  type BenchResults,
  type ClientResult,
  DEFAULT_SETTINGS,
  type FailoverResult,
  type LockResult,
  type MeasurementSeries,
  type MemoryResult,
  type MicroResult,
  type ServerKind,
  type Settings,
  type StartUpResult,
  type StorageResult,
  type SuccessorsResult,
  serverKinds,
} from './results.js';
import { saveResults } from './saved/store.node.js';
import { findMissingPrerequisite } from './servers/bench-server.node.js';
import { formatTopology, parseTopologies, rolesOf, type Topology } from './servers/topology.js';
import { measureStorage } from './storage/measure.node.js';
import { measureSuccessors } from './successors/measure.node.js';
import { workloads } from './workloads.js';

const STARTUP = 'startup';
const FAILOVER = 'failover';
const MEMORY = 'memory';
const MICRO = 'micro';
const CLIENTS = 'clients';
const LOCK = 'lock';
const STORAGE = 'storage';
const SUCCESSORS = 'successors';
/** Benchmarks that are not in the workload table. */
const NON_LOAD_BENCHMARKS: readonly string[] = [STARTUP, FAILOVER, MEMORY, MICRO, CLIENTS, LOCK, STORAGE, SUCCESSORS];
const DEFAULT_NAMES = ['get', 'set', 'create', STARTUP];
const DEFAULT_LOADS = '1:1,10:1,10:16,50:64';

/** Time per run for starting the generator, waiting for idle and cleaning up. Used only for the time estimate. */
const RUN_OVERHEAD_SECONDS = 2;
const WORKLOAD_OVERHEAD_SECONDS = 8;
const STARTUP_SECONDS = 3;
const MICRO_SECONDS = 2;
const MEMORY_SECONDS = 60;
const RUNS_PER_CLIENT = 7;
const LOCK_SECONDS = 15;
const STORAGE_SECONDS = 70;
const SUCCESSORS_SECONDS = 130;

interface Options {
  readonly vs?: 'apache';
  readonly only: ServerKind;
  readonly load: readonly Load[];
  readonly members: readonly Topology[];
  readonly perRole?: true;
  readonly tls?: true;
  readonly waiters: number;
  readonly nodes: number;
  readonly rounds?: number;
  readonly seconds: number;
  readonly warmUp: number;
  readonly save?: true;
  readonly json?: true;
  readonly list?: true;
}

const command = new Command('bench')
  .description('Benchmarks servers under load.')
  .argument('[name...]', `benchmarks to run; see --list (default: ${DEFAULT_NAMES.join(' ')})`)
  .addOption(new Option('--vs <server>', 'compare with another server, in interleaved runs').choices(['apache']))
  .addOption(
    new Option('--only <server>', 'measure only this server; echo measures the limit of the load generator')
      .choices(serverKinds)
      .default('ours')
      .conflicts('vs'),
  )
  .addOption(
    new Option('--load <list>', 'comma-separated loads, each as sessions:outstanding requests per session')
      .argParser(toArgParser(parseLoads))
      .default(parseLoads(DEFAULT_LOADS), DEFAULT_LOADS),
  )
  .addOption(
    new Option('--members <list>', 'comma-separated ensemble sizes; 1 is standalone, 3+10 is 3 voters and 10 observers')
      .argParser(toArgParser(parseTopologies))
      .default(parseTopologies('1'), '1'),
  )
  .option('--per-role', 'run each load separately on the leader, a follower and an observer; requires --members')
  .option('--tls', 'connect to the servers over TLS')
  .option('--waiters <number>', `number of waiters in the ${LOCK} benchmark`, parseNumber(1, 10_000, true), 1000)
  .option(
    '--nodes <number>',
    `number of znodes in the ${STORAGE} benchmark`,
    parseNumber(1000, 100_000_000, true),
    1_000_000,
  )
  .option(
    '--rounds <number>',
    `number of rounds (default: ${DEFAULT_SETTINGS.rounds}, or ${DEFAULT_SETTINGS.startUpRounds} for ${STARTUP} and ${FAILOVER})`,
    parseNumber(1, 1000, true),
  )
  .option(
    '--seconds <number>',
    'measured duration of each run',
    parseNumber(0.1, 3600),
    DEFAULT_SETTINGS.measuredSeconds,
  )
  .option(
    '--warm-up <seconds>',
    'unmeasured warm-up before each run, at the same load',
    parseNumber(0, 3600),
    DEFAULT_SETTINGS.warmUpSeconds,
  )
  .option('--save', 'save the results to bench/results/<date>-<names>.json, and update bench/README.md')
  .option('--json', 'print JSON instead of tables')
  .option('--list', 'list the benchmarks')
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .action(run);

rejectOptionsConsumedByNpm();
await command.parseAsync();

async function run(names: string[], options: Options): Promise<void> {
  if (options.list) return listWorkloads();
  const selected = [...new Set(names.length > 0 ? names : DEFAULT_NAMES)];
  for (const name of selected) {
    if (!NON_LOAD_BENCHMARKS.includes(name) && !workloads.has(name)) {
      command.error(`unknown benchmark "${name}"; use --list to see the available ones`);
    }
  }
  if (options.perRole && options.members.some((topology) => rolesOf(topology).length === 0)) {
    command.error('--per-role needs an ensemble, because a standalone server has no roles: use --members 3 or 3+1');
  }
  const servers: ServerKind[] = options.vs ? ['ours', options.vs] : [options.only];
  const needed = selected.some((name) => name !== MICRO) ? servers : [];
  for (const server of needed) {
    const reason = findMissingPrerequisite(server);
    if (reason !== null) fail(reason);
  }
  process.exitCode = await measure(selected, servers, options);
  process.exit();
}

/** @returns the exit code */
async function measure(names: readonly string[], servers: readonly ServerKind[], options: Options): Promise<number> {
  const [first] = options.members as [Topology, ...Topology[]];
  const settings: Settings = {
    members: first.voters,
    layouts: options.members,
    isTls: options.tls ?? false,
    isPerRole: options.perRole ?? false,
    rounds: options.rounds ?? DEFAULT_SETTINGS.rounds,
    startUpRounds: options.rounds ?? DEFAULT_SETTINGS.startUpRounds,
    warmUpSeconds: options.warmUp,
    measuredSeconds: options.seconds,
  };
  const startedAt = new Date().toISOString();
  const machine = describeMachine(servers.includes('apache') || names.includes(SUCCESSORS));
  const loads: MeasurementSeries<LoadResult>[] = [];
  let startUp: MeasurementSeries<StartUpResult> | null = null;
  let failover: MeasurementSeries<FailoverResult> | null = null;
  const memory: MemoryResult[] = [];
  let micro: MicroResult[] = [];
  let clients: MeasurementSeries<ClientResult>[] = [];
  let lock: MeasurementSeries<LockResult> | null = null;
  let storage: MeasurementSeries<StorageResult> | null = null;
  let successors: SuccessorsResult | null = null;
  let failure: Error | null = null;
  progress(`estimated time: ${Math.ceil(estimateSeconds(names, servers, settings, options.load) / 60)} min`);
  try {
    for (const name of names) {
      if (name === MICRO) micro = runMicro(progress);
      else if (name === MEMORY) for (const server of servers) memory.push(await measureMemory(server, progress));
      else if (name === CLIENTS) clients = await measureClients(settings, progress);
      else if (name === LOCK) lock = await measureLock(options.waiters, settings, progress);
      else if (name === STORAGE) storage = await measureStorage(options.nodes, servers, settings, progress);
      else if (name === SUCCESSORS) successors = await measureSuccessors(settings, progress);
      else if (name === STARTUP) startUp = await interleaveStartUps(servers, settings, progress);
      else if (name === FAILOVER) failover = await interleaveFailovers(servers, settings, progress);
      else {
        for (const topology of options.members) {
          const title = options.members.length === 1 ? name : `${name} ${formatTopology(topology)}`;
          const setup = { workload: name, topology };
          await interleaveLoads(title, setup, options.load, servers, settings, progress, (load) => loads.push(load));
        }
      }
    }
  } catch (error) {
    failure = error as Error;
  }
  const commit = currentCommit();
  const results: BenchResults = {
    startedAt,
    commit,
    machine,
    settings,
    servers,
    loads,
    startUp,
    failover,
    memory,
    micro,
    clients,
    lock,
    storage,
    successors,
  };
  process.stdout.write(options.json ? `${JSON.stringify(results, null, 2)}\n` : formatReport(results));
  if (failure !== null) {
    progress(`failed; the results above are partial. ${failure.message}`);
    return 1;
  }
  if (options.save) save(results, [...names, ...servers.slice(1).map((server) => `vs-${server}`)].join('-'));
  return 0;
}

function save(results: BenchResults, name: string): void {
  const path = saveResults(join(repositoryRoot, 'bench'), results, name);
  progress(`saved to ${relative(repositoryRoot, path)}`);
}

function estimateSeconds(
  names: readonly string[],
  servers: readonly ServerKind[],
  settings: Settings,
  loads: readonly Load[],
): number {
  const runSeconds = settings.warmUpSeconds + settings.measuredSeconds + RUN_OVERHEAD_SECONDS;
  const topologySeconds = (topology: Topology): number =>
    WORKLOAD_OVERHEAD_SECONDS +
    (settings.isPerRole ? rolesOf(topology).length : 1) * loads.length * settings.rounds * runSeconds;
  const workloadSeconds = (settings.layouts ?? []).reduce((sum, topology) => sum + topologySeconds(topology), 0);
  const secondsOf = (name: string) => {
    if (name === MICRO) return microBenchmarks.length * MICRO_SECONDS;
    if (name === MEMORY) return servers.length * MEMORY_SECONDS;
    if (name === CLIENTS) return installedClients().length * RUNS_PER_CLIENT * settings.rounds * runSeconds;
    if (name === LOCK) return lockClients.length * LOCK_SECONDS * settings.rounds;
    if (name === STORAGE) return servers.length * STORAGE_SECONDS * settings.rounds;
    if (name === SUCCESSORS) return SUCCESSORS_SECONDS * settings.rounds;
    return (
      servers.length *
      (name === STARTUP || name === FAILOVER ? STARTUP_SECONDS * settings.startUpRounds : workloadSeconds)
    );
  };
  return names.reduce((sum, name) => sum + secondsOf(name), 0);
}

function listWorkloads(): void {
  const rows = [...workloads.values()].map(({ name, summary }) => [name, summary]);
  rows.push([STARTUP, 'time from process start to the first session, and memory use at that point']);
  rows.push([FAILOVER, 'time from killing the leader to the next acknowledged write']);
  rows.push([MEMORY, 'memory per session with 10,000 idle sessions, and per watch with 1,000,000 watches']);
  rows.push([CLIENTS, 'compares Node.js and Python clients against our server']);
  rows.push([LOCK, 'lock handover time and request count under contention, with the recipes of several clients']);
  rows.push([STORAGE, 'a million znodes: startup, memory, writes during a snapshot, and the data file tools']);
  rows.push([
    SUCCESSORS,
    'compares three-server ZooKeeper and etcd clusters: throughput, latency, memory and failover',
  ]);
  rows.push([MICRO, 'in-process microbenchmarks of individual functions, without a server']);
  for (const [name, summary] of rows) console.log(`${name?.padEnd(12)}${summary}`);
}

function parseLoads(text: string): Load[] {
  return text.split(',').map(parseLoad);
}

/** Wraps a parser so that commander reports its errors as usage errors. */
function toArgParser<T>(parse: (text: string) => T): (text: string) => T {
  return (text) => {
    try {
      return parse(text);
    } catch (error) {
      throw new InvalidArgumentError((error as Error).message);
    }
  };
}

function parseNumber(min: number, max: number, isInteger = false): (text: string) => number {
  return (text) => {
    const value = text.trim() === '' ? Number.NaN : Number(text);
    if (value >= min && value <= max && (!isInteger || Number.isInteger(value))) return value;
    throw new InvalidArgumentError(`Expected ${isInteger ? 'an integer' : 'a number'} from ${min} to ${max}.`);
  };
}

/** In `npm run bench --save`, npm consumes `--save` and passes on only an environment variable. */
function rejectOptionsConsumedByNpm(): void {
  if (process.env.npm_lifecycle_event !== 'bench') return;
  for (const { long } of command.options) {
    const variable = `npm_config_${long?.slice(2).replaceAll('-', '_')}`;
    if (process.argv.includes(long ?? '') || process.env[variable] === undefined) continue;
    command.error(`npm consumed ${long}; put options after two dashes: npm run bench -- ${long}`);
  }
}

function progress(text: string): void {
  process.stderr.write(`bench: ${text}\n`);
}

function fail(reason: string): never {
  progress(reason);
  process.exit(1);
}
