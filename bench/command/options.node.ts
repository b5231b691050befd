/** The command line of `npm run bench`: its options, their help text, and the combinations that are usage errors. */
import { Command, InvalidArgumentError, Option } from 'commander';
import { numberBetween } from '#runtime/node/option-parsers.node.js';
import type { LoadCase } from '../interleave.node.js';
import { type Load, parseLoad } from '../load/load-plan.js';
import { MIN_FIRST_WARM_UP_SECONDS, type Overrides, SCALING_FLAGS } from '../page/plan.js';
import {
  DEFAULT_NODES,
  DEFAULT_SETTINGS,
  type FailoverSettings,
  failoverFaults,
  type ServerKind,
  serverKinds,
} from '../results.js';
import { isStandalone, parseTopologies, type Role, rolesOf, type Topology } from '../servers/topology.js';
import { workloads } from '../workloads.js';
import { benchmarks } from './benchmarks.node.js';

export interface Options {
  /** `apache`, `ceiling`, or git revisions. */
  readonly vs?: readonly string[];
  readonly node?: string;
  readonly only: ServerKind;
  readonly load?: readonly Load[];
  readonly rate?: number;
  readonly members: readonly Topology[];
  readonly perRole?: true;
  readonly tls?: true;
  readonly fault?: FailoverSettings['fault'];
  readonly waiters: number;
  readonly watchers: readonly number[];
  readonly nodes: number;
  readonly rounds?: number;
  readonly seconds: number;
  readonly warmUp: number;
  readonly firstWarmUp: number;
  readonly resume?: true;
  readonly save?: true;
  readonly json?: true;
  readonly list?: true;
}

const DEFAULT_NAMES = ['get', 'set', 'create', 'startup'];
const DEFAULT_RATE_NAMES = ['get', 'set'];
const DEFAULT_LOADS = '1:1,10:1,10:16,50:64';
/** Deep enough that a server that keeps up never reaches the limit. */
const DEFAULT_RATE_LOAD = '10:1000';

const EXAMPLES = `
Examples:
  npm run bench page -- --save
  npm run bench get set -- --vs apache,HEAD~10 --load 10:16
  npm run bench get:10:16 set:1:1:follower -- --vs apache --members 3
  npm run bench get set -- --vs apache --node /opt/node/bin/node
  npm run bench get set -- --vs apache --rate 10000
  npm run bench set fanout -- --vs apache,ceiling
  npm run bench restart -- --vs apache
  npm run bench failover -- --vs apache --fault one-way --rounds 3`;

export function createCommand(): Command {
  const command = new Command('bench')
    .description('Benchmarks servers under load. bench/README.md describes the method.')
    .argument(
      '[name...]',
      `benchmarks to run; see --list. A workload can name its load and a role, as in set:1:1:leader (default: ${DEFAULT_NAMES.join(' ')}; with --rate: ${DEFAULT_RATE_NAMES.join(' ')})`,
    )
    .addHelpText('after', EXAMPLES);
  addServerOptions(command);
  addLoadOptions(command);
  return command
    .optionsGroup('Output:')
    .option('--save', 'save the results to bench/results/; with page, also update the published figures')
    .option('--resume', 'with page: run only the steps that the last run did not complete')
    .option('--json', 'print JSON instead of tables')
    .option('--list', 'list the benchmarks; with page, list its steps');
}

export function selectedNames(names: readonly string[], { rate }: Options): string[] {
  return [...new Set(names.length > 0 ? names : rate === undefined ? DEFAULT_NAMES : DEFAULT_RATE_NAMES)];
}

/** @throws {RangeError} if a workload names an invalid load */
export function selectedCases(names: readonly string[], { load, rate }: Options): LoadCase[] {
  const common = load ?? parseLoads(rate === undefined ? DEFAULT_LOADS : DEFAULT_RATE_LOAD);
  return names.filter(isWorkload).flatMap((name) => {
    const [, workload = '', ownLoad, role] = /^([^:]+)(?::(.*?)(?::([a-z]+))?)?$/.exec(name) ?? [];
    const loads = ownLoad === undefined ? common : [parseLoad(ownLoad)];
    return loads.map((each) => ({ workload, load: { ...each, rate }, role: role as Role | undefined }));
  });
}

const workloadOf = (name: string): string => name.replace(/:.*/, '');
const isWorkload = (name: string): boolean => workloads.has(workloadOf(name));

export function needsEnsemble(names: readonly string[], { members }: Options): boolean {
  return names.includes('failover') || (names.some(isWorkload) && !members.every(isStandalone));
}

/** Returns a message that says what is wrong and how to fix it, or null if the benchmarks can run. */
export function findUsageError(names: readonly string[], options: Options): string | null {
  const unknown = names.find((name) => !benchmarks.has(name) && !isWorkload(name));
  if (unknown !== undefined) return `unknown benchmark "${unknown}"; use --list to see the available ones`;
  let cases: LoadCase[];
  try {
    cases = selectedCases(names, options);
  } catch (error) {
    return (error as Error).message;
  }
  const misplaced = cases.find(({ role }) => role && options.members.some((each) => !rolesOf(each).includes(role)));
  if (misplaced) return `no member is a ${misplaced.role}: --members 3+1 has a leader, a follower and an observer`;
  if (options.resume) return '--resume applies only to page: npm run bench page -- --resume';
  if (options.perRole && options.members.some((topology) => rolesOf(topology).length === 0)) {
    return '--per-role needs an ensemble, because a standalone server has no roles: use --members 3 or 3+1';
  }
  if (options.fault !== undefined && !names.includes('failover')) {
    return `--fault applies only to failover: npm run bench failover -- --fault ${options.fault}`;
  }
  if (options.only === 'echo' && names.includes('restart')) {
    return 'the echo server stores nothing, so run restart without --only echo';
  }
  const needsRealServer =
    options.tls || needsEnsemble(names, options) || names.some((name) => !isWorkload(name) && name !== 'fanout');
  if (options.only === 'ceiling' && needsRealServer) {
    return 'the ceiling server runs only the workloads and fanout, standalone and without TLS';
  }
  const { rate } = options;
  if (rate === undefined) return null;
  const pacedNames = [...workloads.values()].filter(({ seed, isChurn }) => !seed && !isChurn).map(({ name }) => name);
  const unpaced = names.find((name) => !pacedNames.includes(workloadOf(name)));
  if (unpaced !== undefined) return `--rate does not apply to ${unpaced}; it applies to:\n${pacedNames.join(' ')}`;
  // The generator sends no pings, so a session with too few requests would expire.
  if (cases.some(({ load }) => load.sessions > rate)) {
    return `--rate ${rate} is less than one request per second and session;\nraise it, or use fewer sessions: --load 1:1000`;
  }
  return null;
}

/** Returns the options that scale the plan of `page`. Any that would change what it measures is a usage error. */
export function pageOverrides(command: Command): Overrides {
  if (command.args.length > 1) command.error('page runs a fixed plan, so it cannot be combined with other benchmarks');
  const overrides: Record<string, string> = {};
  for (const option of command.options) {
    const [flag, key] = [`--${option.name()}`, option.attributeName()];
    if (command.getOptionValueSource(key) !== 'cli' || ['save', 'resume', 'json', 'list'].includes(key)) continue;
    if (!SCALING_FLAGS.includes(flag)) {
      command.error(
        `${flag} does not apply to page, which runs a fixed plan. To scale it, use:\n${SCALING_FLAGS.join(' ')}`,
      );
    }
    overrides[flag] = String(command.getOptionValue(key));
  }
  return overrides;
}

function addServerOptions(command: Command): void {
  command
    .optionsGroup('Servers:')
    .option(
      '--vs <list>',
      'comma-separated servers to compare with, in interleaved runs: apache, netty (Apache with that transport), ceiling (a Node.js server that only logs writes and sends canned replies), or git revisions, which are built once and cached in .scratch/revisions/',
      parseCompetitors,
    )
    .option('--node <path>', 'also compare with this checkout on another Node.js executable')
    .addOption(
      new Option('--only <server>', 'measure only this server; echo measures the limit of the load generator')
        .choices(serverKinds)
        .default('ours')
        .conflicts(['vs', 'node']),
    )
    .addOption(
      new Option(
        '--members <list>',
        'comma-separated ensemble sizes; 1 is standalone, 3+10 is 3 voters and 10 observers',
      )
        .argParser(toArgParser(parseTopologies))
        .default(parseTopologies('1'), '1'),
    )
    .option('--tls', 'connect to the servers over TLS');
}

function addLoadOptions(command: Command): void {
  const { rounds, startUpRounds, measuredSeconds, warmUpSeconds } = DEFAULT_SETTINGS;
  command
    .optionsGroup('Load:')
    .option(
      '--load <list>',
      `comma-separated loads, each as sessions:outstanding requests per session (default: ${DEFAULT_LOADS}; with --rate: ${DEFAULT_RATE_LOAD})`,
      toArgParser(parseLoads),
    )
    .option(
      '--rate <number>',
      'send this many requests per second in total (open loop), and measure latency from the time at which each was due',
      numberBetween(1, 10_000_000, { isInteger: true }),
    )
    .option('--per-role', 'run each load separately on the leader, a follower and an observer; requires --members')
    .addOption(
      new Option(
        '--fault <kind>',
        'the fault in failover: the leader is killed (default), or it can send but not receive',
      ).choices(failoverFaults),
    )
    .option('--waiters <number>', 'number of waiters in lock', numberBetween(1, 10_000, { isInteger: true }), 1000)
    .addOption(
      new Option('--watchers <list>', 'comma-separated numbers of watching sessions in fanout')
        .argParser((text) => text.split(',').map(numberBetween(1, 60_000, { isInteger: true })))
        .default([1000, 10_000], '1000,10000'),
    )
    .option(
      '--nodes <number>',
      'number of znodes in restart and storage',
      numberBetween(1000, 100_000_000, { isInteger: true }),
      DEFAULT_NODES,
    )
    .option(
      '--rounds <number>',
      `number of rounds, each with new processes (default: ${rounds}, or ${startUpRounds} for startup, failover and fanout)`,
      numberBetween(1, 1000, { isInteger: true }),
    )
    .option('--seconds <number>', 'measured time of each load in a round', numberBetween(0.1, 3600), measuredSeconds)
    .option('--warm-up <seconds>', 'unmeasured time of each load in a round', numberBetween(0, 3600), warmUpSeconds)
    .option(
      '--first-warm-up <seconds>',
      'warm-up of a new server at each load; a JVM repeats it while it is still compiling',
      numberBetween(MIN_FIRST_WARM_UP_SECONDS, 3600),
      DEFAULT_SETTINGS.firstWarmUpSeconds,
    );
}

function parseCompetitors(text: string, earlier: readonly string[] = []): string[] {
  const names = text.split(',').map((name) => name.trim());
  if (names.includes(''))
    throw new InvalidArgumentError('Expected apache, netty, ceiling or git revisions, such as apache,HEAD~1.');
  return [...earlier, ...names];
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
