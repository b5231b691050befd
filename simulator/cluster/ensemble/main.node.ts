/**
 * `npm run sim`: runs simulated ensembles with clients under random faults. A run that violates an invariant is shrunk
 * to a minimal one and printed.
 */
import { Command, Help, InvalidArgumentError, Option } from 'commander';
import { exitOnBrokenPipe } from '#runtime/node/broken-pipe.node.js';
import { parseCount, parseSeconds } from '#runtime/node/option-parsers.node.js';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { COVERAGE_MARKS, countCoverageMarks } from '#simulator/cluster/ensemble/coverage-marks.js';
import { type EnsembleDefect, findViolation } from '#simulator/cluster/ensemble/defect-injection.js';
import { ENSEMBLE_DEFECTS } from '#simulator/cluster/ensemble/ensemble-defects.js';
import { formatEnsembleDiagram } from '#simulator/cluster/ensemble/ensemble-diagram.js';
import {
  type EnsembleFaultRun,
  runEnsemblePlan,
  shrinkEnsemblePlan,
} from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { formatPlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { createSwarmPlan } from '#simulator/cluster/ensemble/swarm-plan.js';

interface Options {
  readonly seed: number;
  readonly runs: number;
  /** In seconds. */
  readonly duration?: number;
  readonly keepGoing?: true;
  readonly show?: true;
  readonly changes?: true;
  readonly defect?: EnsembleDefect;
}

const ISSUES = ENSEMBLE_DEFECTS.flatMap(({ apache = '' }) => apache.match(/ZOOKEEPER-\d+/g) ?? []);

const DIAGRAM_LEGEND =
  'Zxids are shown as epoch.counter: 1.4 is 0x100000004. Clients see only what a server has applied.';

const program = new Command('npm run sim --')
  .description(
    "Runs simulated ensembles and standalone servers with clients, and checks ZooKeeper's guarantees. Each seed picks its own configuration and kinds of fault. A failing run is shrunk to a minimal one and printed.",
  )
  .addOption(
    new Option('--seed <number>', 'seed of the first run; each further run adds 1')
      .argParser(parseCount)
      .default(Date.now() % 1_000_000, 'derived from the current time'),
  )
  .option('--runs <number>', 'number of runs (default: 1 with --seed, otherwise 100)', parseCount)
  .option('--duration <time>', 'start new runs for this long, such as 600, 10m or 1h', parseSeconds)
  .option('--keep-going', 'list every failing seed, instead of shrinking the first')
  .option('--show', 'print the fault plan and diagram of passing runs too')
  .option('--changes', 'reconfigure the ensemble continuously in every run, not only in some')
  .option('--defect <issue>', `reproduce a past Apache ZooKeeper bug: ${ISSUES.join(', ')}`, parseDefect)
  .action(async (options: Options, command: Command) => {
    const defaultRuns = command.getOptionValueSource('seed') === 'cli' ? 1 : 100;
    const runs = options.runs ?? (options.duration === undefined ? defaultRuns : Number.POSITIVE_INFINITY);
    process.exitCode = options.defect ? await showDefect(options.defect) : await runAll({ ...options, runs });
  });
exitOnBrokenPipe();
await program.parseAsync();

/** @throws {InvalidArgumentError} if no defect reproduces that issue */
function parseDefect(issue: string): EnsembleDefect {
  const defect = ENSEMBLE_DEFECTS.find(({ apache = '' }) => apache.split(', ').includes(issue.toUpperCase()));
  if (!defect) throw new InvalidArgumentError(`Expected one of ${ISSUES.join(', ')}.`);
  return defect;
}

/** @returns the exit code */
async function showDefect(defect: EnsembleDefect): Promise<number> {
  print(`Running servers that wrongly assume: ${defect.assumption}\n`);
  const run = await findViolation(defect);
  if (run) await reportViolation(run, defect.roles);
  else console.log('No run violated an invariant, so the defect was not reproduced.');
  return run ? 0 : 1;
}

/** @returns the exit code */
async function runAll({ seed, runs, duration, show, changes, keepGoing }: Options): Promise<number> {
  const tally = new Map<string, number>(COVERAGE_MARKS.map((mark) => [mark, 0]));
  const progress = new ProgressLine();
  const endMs = performance.now() + (duration ?? Number.POSITIVE_INFINITY) * 1000;
  let [count, failures] = [0, 0];
  for (; count < runs && performance.now() < endMs; count++) {
    progress.show(`seed ${seed + count}, run ${count + 1}${Number.isFinite(runs) ? ` of ${runs}` : ''}`);
    const run = await runEnsemblePlan(createSwarmPlan(seed + count, changes));
    progress.clear();
    if (run.violation && !keepGoing) {
      await reportViolation(run);
      return 1;
    }
    if (show) printRun(run);
    if (run.violation) print(`Seed ${seed + count}: ${formatViolation(run)}`);
    if (run.violation) failures++;
    for (const [mark, times] of countCoverageMarks(run)) tally.set(mark, (tally.get(mark) ?? 0) + times);
  }
  const coverageLines = [...tally].map(([mark, times]) => `${String(times).padStart(8)}  ${mark}\n`);
  const seeds = count === 1 ? `Seed ${seed}` : `Seeds ${seed} to ${seed + count - 1}`;
  const verdict = failures === 0 ? 'all invariants held' : `${failures} violated an invariant`;
  console.log(`${seeds}: ${verdict}. Cases exercised:\n${coverageLines.join('')}`);
  return failures === 0 ? 0 : 1;
}

function formatViolation({ violation }: EnsembleFaultRun): string {
  return `Invariant ${violation?.invariant} violated: ${violation?.details}.`;
}

async function reportViolation(run: EnsembleFaultRun, roles?: EnsembleDefect['roles']): Promise<void> {
  print(`${formatViolation(run)}\n\n${formatPlan(run.plan)}\nShrinking to a minimal failing run…\n`);
  const smallest = await shrinkEnsemblePlan(run, roles);
  printRun(smallest);
  print(formatViolation(smallest));
}

function printRun(run: EnsembleFaultRun): void {
  print(`${formatPlan(run.plan)}\n${DIAGRAM_LEGEND}\n`);
  console.log(formatEnsembleDiagram(run));
}

/** On a terminal, breaks long lines between words. The text of a fault stays to the right of its time. */
function print(text: string): void {
  const { columns = Number.POSITIVE_INFINITY } = process.stdout;
  for (const line of text.split('\n')) {
    const [time = ''] = line.match(/^ +\d+ ms: /) ?? [];
    const rest = new Help().boxWrap(line.slice(time.length), columns - time.length);
    console.log(time + rest.replaceAll('\n', `\n${' '.repeat(time.length)}`));
  }
}
