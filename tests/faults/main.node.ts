/**
 * `npm run faults`: injects faults into an ensemble of real processes, and checks safety, recovery time and memory.
 *
 * Exit codes: 0 passed, 1 a check failed, 2 wrong usage.
 */

import { Command, InvalidArgumentError, Option } from 'commander';
import { parseCount, parseFile, parseSeconds } from '#runtime/node/option-parsers.node.js';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { formatTable } from '#runtime/table.js';
import { FAULT_NAMES, FAULTS, type FaultName } from '#tests/faults/faults.node.js';
import { failureOf, formatProgress, formatReport } from '#tests/faults/report.js';
import { type RoundProgress, type RoundResult, runRound } from '#tests/faults/round.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { programArguments } from '#tests/processes/zoowalk-process.node.js';

interface Options {
  readonly seed?: number;
  readonly duration: number;
  readonly faults: readonly FaultName[];
  readonly server?: string;
}

const OUTPUT_DIRECTORY = projectPath('.scratch/faults');

const faultList = formatTable(
  FAULT_NAMES.map((name) => [name, FAULTS[name].summary]),
  { indent: '  ' },
).join('\n');

const command = new Command('npm run faults --')
  .description(
    'Injects faults into three real servers under load, and checks the history, the recovery time and the memory. ' +
      'A round starts a new ensemble and injects each fault once, in about two minutes.',
  )
  .option('--seed <number>', 'seed of the first round; each further round adds 1 (default: random)', parseCount)
  .addOption(
    new Option('--duration <time>', 'start new rounds for this long, such as 600, 10m or 2h')
      .argParser(parseSeconds)
      .default(0, 'one round'),
  )
  .addOption(
    new Option('--faults <list>', 'comma-separated names or prefixes, such as kill,fsync-leader')
      .argParser(parseFaults)
      .default(FAULT_NAMES, 'all'),
  )
  .option('--server <file>', 'test this zoowalk.js instead of the one in dist/', parseFile)
  .addHelpText('after', `\nFaults:\n${faultList}`)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .action(async (options: Options) => process.exit(await run(options)));

// A regular exit also kills paused servers, which cannot react to the signal themselves.
process.once('SIGINT', () => process.exit(130));
process.once('SIGTERM', () => process.exit(143));
await command.parseAsync();

/** @returns the exit code */
async function run({ seed = Date.now() % 1_000_000, duration, faults, server }: Options): Promise<number> {
  if (process.platform === 'win32') command.error('The fault test needs SIGSTOP. Run it on Linux, macOS or WSL.');
  const program = server === undefined ? programArguments() : [server];
  const status = new ProgressLine();
  const progress: RoundProgress = {
    faultStarted: (name) => status.show(name),
    faultSurvived: (result) => {
      status.clear();
      console.log(formatProgress(result));
    },
  };
  const endMs = performance.now() + duration * 1000;
  const rounds: RoundResult[] = [];
  do {
    const plan = { seed: seed + rounds.length, faults, program, outputDirectory: OUTPUT_DIRECTORY };
    console.log(`Round ${rounds.length + 1}, seed ${plan.seed}`);
    rounds.push(await runRound(plan, progress));
    status.clear();
  } while (failureOf(rounds) === null && performance.now() < endMs);
  console.log(`\n${formatReport(rounds)}`);
  if (failureOf(rounds) === null) return 0;
  const chosen = faults.length === FAULT_NAMES.length ? '' : ` --faults ${faults.join(',')}`;
  const build = server === undefined ? '' : ` --server ${server}`;
  console.log(`Repeat the schedule: npm run faults -- --seed ${rounds.at(-1)?.seed}${chosen}${build}`);
  return 1;
}

function parseFaults(text: string): FaultName[] {
  const prefixes = text.split(',');
  const matches = (name: string, prefix: string): boolean => name === prefix || name.startsWith(`${prefix}-`);
  const unknown = prefixes.find((prefix) => !FAULT_NAMES.some((name) => matches(name, prefix)));
  if (unknown !== undefined) throw new InvalidArgumentError(`No fault is named "${unknown}"; --help lists them.`);
  return FAULT_NAMES.filter((name) => prefixes.some((prefix) => matches(name, prefix)));
}
