/** `npm run trace`: watches Apache ZooKeeper's real server take the path of a tour, beside Zoowalk. */
import { Command, Option } from 'commander';
import { integerBetween, parseSeconds } from '#runtime/node/option-parsers.node.js';
import { rejectSwallowedFlags } from '#runtime/node/typed-commands.node.js';
import { formatTable } from '#runtime/table.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';
import { exitOnInterrupt } from '#tests/processes/exit-on-interrupt.node.js';
import { terminalTheme } from '../labs/runner/report/terminal.node.js';
import { debugScenario, defaultTarget } from './apache/debug.node.js';
import { prepareJava } from './apache/launcher.node.js';
import { chapterFolderOf, loadScenario, loadTour, loadTrace, saveRecording, scenarioNames } from './catalog.node.js';
import { checkoutReader, sourcesJarReader } from './java-sources.node.js';
import type { Recording } from './recording.js';
import { installedVersions, recordScenario } from './run/record.node.js';
import type { Scenario } from './scenario.js';
import { formatTrace } from './terminal/format-trace.js';
import type { ZoowalkProbe } from './tour.js';
import { joinTrace } from './trace.js';
import { lineOf } from './zoowalk/instrument.node.js';

interface Options {
  readonly detail?: boolean;
  readonly context: number;
  readonly source?: string;
  readonly debug?: string | true;
  readonly port: number;
  readonly save?: boolean;
  readonly jitter?: boolean;
  readonly timeout: number;
}

const theme = terminalTheme();
const progress = (activity: string): void => console.error(terminalTheme({}, process.stderr).dim(`${activity}.`));

const program = new Command('npm run trace')
  .usage('[scenario] -- [options]')
  .description(
    "Runs a scenario on Apache ZooKeeper's unmodified servers under a debugger and on Zoowalk, and prints the " +
      'steps of both. Without a scenario, lists them. It needs JDK 25 or later, and Maven for the first download.',
  )
  .argument('[scenario]')
  .option('--detail', 'show every step, with its call stack')
  .option('--context <lines>', "the number of Java lines before and after a step's own", integerBetween(0, 1000), 1)
  .option('--source <directory>', 'read the Java lines from this checkout of the same release')
  .addOption(new Option('--debug [process]', 'wait for your own debugger instead of tracing').conflicts('save'))
  .option('--port <port>', 'the port for that debugger', integerBetween(0, 65535), 5005)
  .option('--save', "record the site's trace again; without a scenario, all of them")
  .option('--jitter', 'delay the threads at random, to test that the order of the steps is not luck')
  .option('--timeout <seconds>', 'the longest wait for a step', parseSeconds, HANG_TIMEOUT_MS / 1000)
  .addHelpText(
    'after',
    `
Environment:
  JAVA_HOME            the JDK to use (default: the one on the PATH)
  ZOOWALK_APACHE_HOME  an unpacked Apache ZooKeeper distribution to trace`,
  )
  .action(run);

exitOnInterrupt();
try {
  await program.parseAsync();
} catch (error) {
  console.error(`trace: ${(error as Error).message}`);
  process.exitCode = 1;
}
process.exit();

async function run(name: string | undefined, options: Options): Promise<void> {
  rejectSwallowedFlags(program, name === undefined ? 'trace' : `trace ${name}`);
  if (name !== undefined && !scenarioNames().includes(name))
    throw new Error(`there is no scenario "${name}". To list them: npm run trace`);
  if (options.save) return save(name === undefined ? scenarioNames() : [name], options);
  if (name === undefined) return list();
  return options.debug === undefined ? print(name, options) : debug(name, options);
}

function list(): void {
  const all = scenarioNames().map((name) => ({ name, chapter: Number.parseInt(chapterFolderOf(name), 10) }));
  const header = ['Ch', 'Scenario', 'What it traces'].map(theme.bold);
  const rows = all
    .toSorted((a, b) => a.chapter - b.chapter)
    .map(({ chapter, name }) => [chapter, theme.name(name), loadTour(name).title]);
  console.log(formatTable([header, ...rows], { align: ['right', 'left'] }).join('\n'));
  console.log('\nStart with:  npm run trace write');
}

async function print(name: string, options: Options): Promise<void> {
  const checkout = options.source === undefined ? null : checkoutReader(options.source);
  const scenario = await loadScenario(name);
  await prepareJava();
  const trace = joinTrace(name, scenario, await record(scenario, options));
  const text = formatTrace(trace, {
    theme,
    hasDetail: options.detail ?? false,
    contextLines: options.context,
    readJavaSource: checkout ?? sourcesJarReader(trace.versions, progress),
    zoowalkLineOf: (index) => lineOf(scenario.steps[index]?.ours as ZoowalkProbe),
  });
  await new Promise((resolve) => process.stdout.write(`\n${text}\n`, resolve));
}

async function save(names: readonly string[], options: Options): Promise<void> {
  await prepareJava();
  const failed: string[] = [];
  for (const [index, name] of names.entries()) {
    console.log(`${name} (${index + 1} of ${names.length})`);
    try {
      saveRecording(name, await record(await loadScenario(name), options));
    } catch (error) {
      console.error((error as Error).message);
      failed.push(name);
    }
  }
  if (failed.length > 0) throw new Error(`not saved: ${failed.join(', ')}`);
}

async function debug(name: string, { debug: chosen, port }: Options): Promise<void> {
  const trace = loadTrace(name);
  const target = typeof chosen === 'string' ? chosen : defaultTarget(trace);
  const processes = [...new Set(trace.steps.map(({ on }) => on))];
  if (!processes.includes(target))
    throw new Error(`"${name}" has no steps on ${target}. Choose from: ${processes.join(', ')}`);
  await prepareJava();
  const { ZooKeeper: version } = installedVersions();
  progress(`Starting Apache ZooKeeper ${version}`);
  await debugScenario(await loadScenario(name), trace, {
    target,
    port,
    theme,
    hasSameLines: version === trace.versions.ZooKeeper,
  });
}

function record(scenario: Scenario, { timeout, jitter = false }: Options): Promise<Recording> {
  return recordScenario(scenario, { timeoutMs: timeout * 1000, jitter }, progress);
}
