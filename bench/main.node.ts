import { relative } from 'node:path';
import { tuneV8 } from '#commands/server/tune-v8.node.js';
import { rejectSwallowedFlags } from '#runtime/node/typed-commands.node.js';
import { formatTable } from '#runtime/table.js';
import { type BenchPlan, benchmarks, loadBenchmark, type PartialResults } from './command/benchmarks.node.js';
import {
  createCommand,
  findUsageError,
  needsEnsemble,
  type Options,
  pageOverrides,
  selectedCases,
  selectedNames,
} from './command/options.node.js';
import { runPage } from './page/command.node.js';
import { planSteps } from './page/plan.js';
import { currentCommit, describeMachine } from './report/machine.node.js';
import { formatReport } from './report/report.js';
import { repositoryRoot } from './repository.node.js';
import { type BenchResults, DEFAULT_SETTINGS, type Settings } from './results.js';
import { saveResults } from './saved/store.node.js';
import { findMissingPrerequisite } from './servers/bench-server.node.js';
import { type Competitor, isApache, isOurBuildStale, nameOf, onOtherNode } from './servers/competitors.node.js';
import { ENSEMBLE_TIMING } from './servers/ensemble.node.js';
import { buildRevision, hasReplication, resolveRevision } from './servers/revision.node.js';
import type { Topology } from './servers/topology.js';
import { workloads } from './workloads.js';

const command = createCommand()
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .action(run);

rejectSwallowedFlags(command, 'bench');
// Otherwise, collecting the buffers of large replies saturates the load generator.
tuneV8();
await command.parseAsync();

async function run(args: string[], options: Options): Promise<void> {
  if (args.includes('page')) {
    const overrides = pageOverrides(command);
    const commands = planSteps(overrides).map((step) => `npm run bench ${step}`);
    if (options.list) console.log(commands.join('\n'));
    else await runPage(overrides, options, progress).catch((error: Error) => fail(error.message));
    return;
  }
  if (options.list) {
    const rows = [...workloads, ...benchmarks].map(([name, { summary }]) => [name, summary]);
    console.log(formatTable([['page', 'the fixed plan behind the published figures'], ...rows]).join('\n'));
    return;
  }
  const names = selectedNames(args, options);
  const usageError = findUsageError(names, options);
  if (usageError !== null) command.error(usageError);
  const servers = await prepareServers(names, options);
  const { members: topologies, nodes, waiters, watchers } = options;
  const settings = settingsOf(options);
  const plan = {
    servers,
    settings,
    cases: selectedCases(names, options),
    topologies,
    nodes,
    waiters,
    watchers,
    progress,
  };
  process.exitCode = await measure(names, plan, options);
  process.exit();
}

/** Checks all servers before it builds any, because a build takes a while. */
async function prepareServers(names: readonly string[], options: Options): Promise<Competitor[]> {
  const { only, vs = [], node } = options;
  const servers: Competitor[] = [only, ...(['apache', 'netty'] as const).filter((kind) => vs.includes(kind))];
  const commits = new Set<string>();
  let otherNodes: Competitor[] = [];
  try {
    for (const name of vs) if (!isApache(name) && name !== 'ceiling') commits.add(await resolveRevision(name));
    if (node !== undefined) otherNodes = [onOtherNode(node)];
  } catch (error) {
    command.error((error as Error).message);
  }
  for (const server of names.some((name) => name !== 'micro') ? servers : []) {
    const reason = findMissingPrerequisite(server);
    if (reason !== null) fail(reason);
    if (server === 'ours' && isOurBuildStale())
      progress('warning: dist/ is stale, which distorts results; run npm run build');
  }
  for (const commit of commits) {
    const build = await buildRevision(commit, progress).catch((error: Error) => fail(error.message));
    if (needsEnsemble(names, options) && !hasReplication(build)) {
      command.error(
        `revision ${nameOf(build)} has no replication, so it cannot serve as an ensemble.\n` +
          'Remove it from --vs, or measure standalone servers.',
      );
    }
    servers.push(build);
  }
  return [...servers, ...otherNodes, ...(vs.includes('ceiling') ? (['ceiling'] as const) : [])];
}

function settingsOf(options: Options): Settings {
  const [first] = options.members as [Topology, ...Topology[]];
  return {
    members: first.voters,
    layouts: options.members,
    isTls: options.tls ?? false,
    isPerRole: options.perRole ?? false,
    rate: options.rate,
    failover: { fault: options.fault ?? 'crash', ...ENSEMBLE_TIMING },
    rounds: options.rounds ?? DEFAULT_SETTINGS.rounds,
    startUpRounds: options.rounds ?? DEFAULT_SETTINGS.startUpRounds,
    firstWarmUpSeconds: options.firstWarmUp,
    warmUpSeconds: options.warmUp,
    measuredSeconds: options.seconds,
  };
}

/** @returns the exit code */
async function measure(names: readonly string[], plan: BenchPlan, options: Options): Promise<number> {
  const selected = [
    ...(plan.cases.length > 0 ? [loadBenchmark] : []),
    ...names.flatMap((name) => benchmarks.get(name) ?? []),
  ];
  const results = emptyResults(names, plan);
  const seconds = selected.reduce((sum, benchmark) => sum + benchmark.estimateSeconds(plan), 0);
  progress(`estimated time: ${Math.ceil(seconds / 60)} min`);
  let failure: Error | null = null;
  try {
    for (const benchmark of selected) await benchmark.run(plan, results);
  } catch (error) {
    failure = error as Error;
  }
  const report = options.json ? `${JSON.stringify(results, null, 2)}\n` : formatReport(results);
  // A pipe may not have taken all of it when the process exits.
  await new Promise((resolve) => process.stdout.write(report, resolve));
  if (failure !== null) {
    progress(`failed; the results are partial. ${failure.message}`);
    return 1;
  }
  if (options.save) save(results, names, options);
  return 0;
}

function emptyResults(names: readonly string[], { servers, settings }: BenchPlan): PartialResults {
  return {
    startedAt: new Date().toISOString(),
    commit: currentCommit(),
    machine: describeMachine(servers.some(isApache) || names.includes('successors')),
    settings,
    servers: servers.map(nameOf),
    variants: servers.flatMap((server) => (typeof server === 'string' ? [] : server.variant)),
    loads: [],
    startUp: null,
    failover: null,
    memory: [],
    micro: [],
    clients: [],
    lock: null,
    storage: null,
    successors: null,
    restart: null,
    fanOut: [],
  };
}

function save(results: BenchResults, names: readonly string[], { fault, rate }: Options): void {
  const others = results.servers.slice(1).map((server) => `vs-${server}`);
  const name = [...names, fault, rate && `at-${rate}`, ...others].filter(Boolean).join('-').replaceAll(':', '-');
  const path = saveResults(repositoryRoot, results, name);
  progress(`saved to ${relative(repositoryRoot, path)}`);
}

function progress(text: string): void {
  process.stderr.write(`bench: ${text}\n`);
}

function fail(reason: string): never {
  progress(reason);
  process.exit(1);
}
