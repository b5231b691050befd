/**
 * `npm run operations`: runs operator procedures on real processes, with an ensemble of Apache's servers as the oracle.
 *
 * Exit codes: 0 passed, 1 a sequence failed or none was conclusive, 2 wrong usage.
 */
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { parseCount, parseFile, parseSeconds } from '#runtime/node/option-parsers.node.js';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import type { Program } from '#tests/operations/deployment.node.js';
import { generateSteps } from '#tests/operations/generate.js';
import { runSequence } from '#tests/operations/run-sequence.node.js';
import { SHORT_SEQUENCES } from '#tests/operations/short-sequence.js';
import { describeSteps, formatSteps, parseSteps, SequenceError, type Step } from '#tests/operations/steps.js';
import { decisiveSteps, hasPassed, type Outcome, type Verdict, verdictOf } from '#tests/operations/verdict.js';
import { createClassArchive } from '#tests/peers/java.node.js';
import { apacheHas, PEER_INSTALL_HINT, peers, peersAreRequired } from '#tests/peers/peers.node.js';
import { programArguments } from '#tests/processes/zoowalk-process.node.js';

interface Options {
  readonly seed?: number;
  readonly duration: number;
  readonly server?: string;
  readonly steps?: readonly Step[];
  readonly short?: true;
  readonly alwaysOracle?: true;
  readonly keepGoing?: true;
}

const OUTPUT_DIRECTORY = projectPath('.scratch/operations');
/** A message can end with a server's whole log, which is also saved. */
const MAX_DETAIL_LINES = 6;
const STACK_FRAME = /^\s+at /;

const STEPS_HELP = `
Members 1 to 3 vote, and 4 is an observer. At first, all are stopped and set to
run Zoowalk. ID is a member or "leader". IDS can also be a list, such as 3,1.

Steps:
${describeSteps()}

Example:
  npm run operations -- --steps "start:1,2,3 large:60 keep-newest:1 restart:1"`;

const command = new Command('npm run operations --')
  .description(
    'Runs a random sequence of backups, restores, cleanups and restarts on real servers under load. ' +
      "If Zoowalk loses a write or stops serving, and Apache's servers survive the same steps, the test fails.",
  )
  .option('--seed <number>', 'seed of the first sequence; each further one adds 1 (default: random)', parseCount)
  .addOption(
    new Option('--duration <time>', 'start new sequences for this long, such as 600, 10m or 2h')
      .argParser(parseSeconds)
      .default(0, 'one sequence'),
  )
  .addOption(
    new Option('--steps <steps>', 'run these steps, separated by spaces').argParser(parseSteps).conflicts('seed'),
  )
  .addOption(new Option('--short', 'run the fixed sequences of npm run test:all').conflicts(['seed', 'steps']))
  .option('--server <program>', 'test this zoowalk.js instead of the one in dist/', parseFile)
  .option('--always-oracle', "run Apache's ensemble even if ours loses nothing")
  .option('--keep-going', 'continue with the next sequence after a failure')
  .addHelpText('after', STEPS_HELP)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .action(async (options: Options) => process.exit(await run(options)));

// A regular exit also kills the servers and removes their directories.
process.once('SIGINT', () => process.exit(130));
process.once('SIGTERM', () => process.exit(143));
await command.parseAsync().catch((error: unknown) => {
  if (error instanceof SequenceError) command.error(error.message);
  throw error;
});

/** @returns the exit code */
async function run(options: Options): Promise<number> {
  if (process.platform === 'win32')
    command.error('The operations test needs a POSIX shell. Run it on Linux, macOS or WSL.');
  const hasApache = await prepareApache(options);
  const shortSequences = SHORT_SEQUENCES.map((steps) => steps.filter(({ name }) => hasApache || name !== 'swap'));
  const fixedSequences = options.short ? shortSequences : options.steps && [options.steps];
  const endMs = performance.now() + options.duration * 1000;
  const verdicts: Verdict[] = [];
  let seed = options.seed ?? Date.now() % 1_000_000;
  do {
    for (const steps of fixedSequences ?? [generateSteps(seed)]) {
      const name = fixedSequences ? `run ${verdicts.length + 1}` : `seed ${seed++}`;
      verdicts.push(await judge(name, steps, options));
    }
  } while (performance.now() < endMs && (options.keepGoing || !verdicts.includes('failed')));
  const count = (verdict: Verdict): string => `${verdicts.filter((other) => other === verdict).length} ${verdict}`;
  console.log(`Sequences: ${count('passed')}, ${count('failed')}, ${count('inconclusive')}`);
  console.log(hasPassed(verdicts) ? 'PASSED' : 'FAILED');
  return hasPassed(verdicts) ? 0 : 1;
}

/** @returns whether Apache's server is available. Only the short sequence can do without it */
async function prepareApache({ short, alwaysOracle }: Options): Promise<boolean> {
  if (peers.apacheServer.isInstalled() && apacheHas('3.9.0')) {
    await createClassArchive();
    return true;
  }
  const missing = `Apache ZooKeeper 3.9 is not installed; ${PEER_INSTALL_HINT}`;
  if (!short || alwaysOracle || peersAreRequired()) command.error(missing);
  console.log(`The swap steps are skipped, because ${missing}`);
  return false;
}

async function judge(name: string, steps: readonly Step[], { server, alwaysOracle, short }: Options): Promise<Verdict> {
  console.log(`${name}: ${formatSteps(steps)}`);
  const ours = await runAndReport(name, steps, server === undefined ? programArguments() : [server]);
  const decisive = decisiveSteps(steps, ours);
  const needsOracle = alwaysOracle || (ours.failure !== null && !short);
  const verdict = verdictOf(ours, needsOracle ? await runAndReport(name, decisive, 'apache') : null);
  const build = server === undefined ? '' : ` --server "${server}"`;
  if (ours.failure) console.log(`  Replay: npm run operations --${build} --steps "${formatSteps(decisive)}"`);
  console.log(`  ${name}: ${verdict}\n`);
  return verdict;
}

async function runAndReport(name: string, steps: readonly Step[], program: Program): Promise<Outcome> {
  const title = program === 'apache' ? 'Apache' : 'Zoowalk';
  const outputPrefix = join(OUTPUT_DIRECTORY, `${name.replace(' ', '-')}-${title.toLowerCase()}-`);
  const status = new ProgressLine();
  const onStep = (step: string): void => status.show(`${title}: ${step}`);
  const startedMs = performance.now();
  const outcome = await runSequence(steps, { program, outputPrefix, onStep }).finally(() => status.clear());
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  console.log(`  ${title} (${seconds} s) ${describeOutcome(outcome).join('\n    ')}`);
  return outcome;
}

function describeOutcome({ acknowledgedWrites, refusedRestores, failure }: Outcome): string[] {
  const refusals = refusedRestores === 0 ? [] : [`Restores that were refused, and so not tested: ${refusedRestores}`];
  if (failure === null) return [`survived, with ${acknowledgedWrites} acknowledged writes`, ...refusals];
  const [summary, ...details] = failure.message.split('\n').filter((line) => line !== '' && !STACK_FRAME.test(line));
  return [
    `failed at ${summary}`,
    ...details.slice(-MAX_DETAIL_LINES),
    ...refusals,
    `Logs and data: ${failure.savedIn}`,
  ];
}
