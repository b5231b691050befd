/**
 * `npm run sim`: runs simulated ensembles with clients under random faults. A run that violates an invariant is shrunk
 * to a minimal one and printed. With `--recipes`, the clients use the recipes, and the invariants are their promises.
 */
import { Command, Help, InvalidArgumentError, Option } from 'commander';
import { exitOnBrokenPipe } from '#runtime/node/broken-pipe.node.js';
import { parseCount, parseSeconds } from '#runtime/node/option-parsers.node.js';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { rejectSwallowedFlags } from '#runtime/node/typed-commands.node.js';
import type { Violation } from '#simulator/checkers/zab-checker.js';
import { COVERAGE_MARKS, countCoverageMarks } from '#simulator/cluster/ensemble/coverage-marks.js';
import { type EnsembleDefect, findViolation } from '#simulator/cluster/ensemble/defect-injection.js';
import { ENSEMBLE_DEFECTS } from '#simulator/cluster/ensemble/ensemble-defects.js';
import { formatEnsembleDiagram } from '#simulator/cluster/ensemble/ensemble-diagram.js';
import {
  type EnsembleFaultRun,
  runEnsemblePlan,
  shrinkEnsemblePlan,
} from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { type EnsemblePlan, formatPlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { createSwarmPlan } from '#simulator/cluster/ensemble/swarm-plan.js';
import { createSweepPlans } from '#simulator/cluster/ensemble/sweep.js';
import { RECIPE_NAMES, type RecipeName } from '#simulator/recipes/models/recipe-models.js';
import { createRecipePlan } from '#simulator/recipes/recipe-plan.js';
import {
  countRecipeMarks,
  formatRecipePlan,
  RECIPE_MARKS,
  type RecipeRun,
  runRecipePlan,
  shrinkRecipePlan,
} from '#simulator/recipes/recipe-run.js';

interface Options {
  readonly seed: number;
  readonly runs: number;
  /** In seconds. */
  readonly duration?: number;
  readonly keepGoing?: true;
  readonly show?: true;
  readonly changes?: true;
  readonly sweep?: true;
  readonly defect?: EnsembleDefect;
  readonly recipes?: true | RecipeName;
}

interface Search<Run> {
  /** The hard cases that runs can reach. */
  readonly marks: readonly string[];
  run(seed: number): Promise<Run>;
  countMarks(run: Run): ReadonlyMap<string, number>;
  shrink(run: Run): Promise<Run>;
  formatPlan(run: Run): string;
  printEvents(run: Run): void;
}

type Verdict = { readonly violation: Violation | null };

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
  .option('--runs <number>', 'number of runs (default: 1 with --seed, all with --sweep, otherwise 100)', parseCount)
  .option('--duration <time>', 'start new runs for this long, such as 600, 10m or 1h', parseSeconds)
  .option('--keep-going', 'list every failing seed, instead of shrinking the first')
  .option('--show', 'print the fault plan and diagram of passing runs too')
  .option('--changes', 'reconfigure the ensemble continuously in every run, not only in some')
  .option('--defect <issue>', `reproduce a past Apache ZooKeeper bug: ${ISSUES.join(', ')}`, parseDefect)
  .addOption(
    new Option('--recipes [name]', 'check the promises of one recipe, or by default of all in turn')
      .choices(RECIPE_NAMES)
      .conflicts(['changes', 'defect']),
  )
  .addOption(
    new Option(
      '--sweep',
      'add a fault at every I/O step of some leader changes; --seed then numbers these runs',
    ).conflicts(['changes', 'defect', 'recipes']),
  )
  .action(async (options: Options, command: Command) => {
    const hasSeed = command.getOptionValueSource('seed') === 'cli';
    const defaultRuns = hasSeed ? 1 : options.sweep ? Number.POSITIVE_INFINITY : 100;
    const runs = options.runs ?? (options.duration === undefined ? defaultRuns : Number.POSITIVE_INFINITY);
    const { defect, recipes, changes } = options;
    if (defect) process.exitCode = await showDefect(defect);
    else if (options.sweep) process.exitCode = await sweep({ ...options, runs, seed: hasSeed ? options.seed : 1 });
    else if (recipes) process.exitCode = await runAll(recipeSearch(recipes), { ...options, runs });
    else process.exitCode = await runAll(ensembleSearch(changes), { ...options, runs });
  });
exitOnBrokenPipe();
rejectSwallowedFlags(program, 'sim');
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
  if (run) await reportViolation(ensembleSearch(undefined, defect.roles), run);
  else console.log('No run violated an invariant, so the defect was not reproduced.');
  return run ? 0 : 1;
}

/** @returns the exit code */
async function sweep(options: Options): Promise<number> {
  const plans = await createSweepPlans();
  const { seed, runs } = options;
  if (!plans[seed - 1]) program.error(`error: with --sweep, --seed must be between 1 and ${plans.length}`);
  const search = { ...ensembleSearch(), run: (number: number) => runEnsemblePlan(plans[number - 1] as EnsemblePlan) };
  return runAll(search, { ...options, runs: Math.min(runs, plans.length - seed + 1) });
}

function ensembleSearch(changes?: boolean, roles?: EnsembleDefect['roles']): Search<EnsembleFaultRun> {
  return {
    marks: COVERAGE_MARKS,
    run: (seed) => runEnsemblePlan(createSwarmPlan(seed, changes)),
    countMarks: countCoverageMarks,
    shrink: (run) => shrinkEnsemblePlan(run, roles),
    formatPlan: ({ plan }) => formatPlan(plan),
    printEvents: (run) => {
      print(`${DIAGRAM_LEGEND}\n`);
      console.log(formatEnsembleDiagram(run));
    },
  };
}

function recipeSearch(recipes: true | RecipeName): Search<RecipeRun> {
  return {
    marks: RECIPE_MARKS,
    run: (seed) => runRecipePlan(createRecipePlan(seed, recipes === true ? undefined : recipes)),
    countMarks: countRecipeMarks,
    shrink: shrinkRecipePlan,
    formatPlan: ({ plan }) => formatRecipePlan(plan),
    printEvents: ({ history }) => print(`${history.lines.join('\n')}\n`),
  };
}

/** @returns the exit code */
async function runAll<Run extends Verdict>(
  search: Search<Run>,
  { seed, runs, duration, show, keepGoing }: Options,
): Promise<number> {
  const tally = new Map<string, number>(search.marks.map((mark) => [mark, 0]));
  const progress = new ProgressLine();
  const endMs = performance.now() + (duration ?? Number.POSITIVE_INFINITY) * 1000;
  let [count, failures] = [0, 0];
  for (; count < runs && performance.now() < endMs; count++) {
    progress.show(`seed ${seed + count}, run ${count + 1}${Number.isFinite(runs) ? ` of ${runs}` : ''}`);
    const run = await search.run(seed + count);
    progress.clear();
    if (run.violation && !keepGoing) {
      print(`Seed ${seed + count} fails.`);
      await reportViolation(search, run);
      return 1;
    }
    if (show) printRun(search, run);
    if (run.violation) print(`Seed ${seed + count}: ${formatViolation(run)}`);
    if (run.violation) failures++;
    for (const [mark, times] of search.countMarks(run)) tally.set(mark, (tally.get(mark) ?? 0) + times);
  }
  const coverageLines = [...tally].map(([mark, times]) => `${String(times).padStart(8)}  ${mark}\n`);
  const seeds = count === 1 ? `Seed ${seed}` : `Seeds ${seed} to ${seed + count - 1}`;
  const verdict = failures === 0 ? 'all invariants held' : `${failures} violated an invariant`;
  console.log(`${seeds}: ${verdict}. Cases exercised:\n${coverageLines.join('')}`);
  return failures === 0 ? 0 : 1;
}

function formatViolation({ violation }: Verdict): string {
  return `Invariant ${violation?.invariant} violated: ${violation?.details}.`;
}

async function reportViolation<Run extends Verdict>(search: Search<Run>, run: Run): Promise<void> {
  print(`${formatViolation(run)}\n\n${search.formatPlan(run)}\nShrinking to a minimal failing run…\n`);
  const smallest = await search.shrink(run);
  printRun(search, smallest);
  print(formatViolation(smallest));
}

function printRun<Run>(search: Search<Run>, run: Run): void {
  print(search.formatPlan(run));
  search.printEvents(run);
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
