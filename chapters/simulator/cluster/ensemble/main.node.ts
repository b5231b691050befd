/**
 * `npm run sim`: simulated ensembles, with clients, and everything that can go wrong. A run that breaks a promise is made as
 * small as it gets, and shown.
 */
import { Command, InvalidArgumentError } from 'commander';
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
import { createEnsemblePlan, formatPlan } from '#simulator/cluster/ensemble/ensemble-plan.js';

interface Options {
  readonly seed: number;
  readonly runs: number;
  readonly show?: true;
  readonly changes?: true;
  readonly defect?: EnsembleDefect;
}

const ISSUES = ENSEMBLE_DEFECTS.flatMap(({ apache = '' }) => apache.match(/ZOOKEEPER-\d+/g) ?? []);

const program = new Command('npm run sim --')
  .description('Runs simulated ensembles with clients while everything goes wrong, and checks what ZooKeeper promises.')
  .option('--seed <number>', 'of the first run; each further one has the next', parseCount, Date.now() % 1_000_000)
  .option('--runs <number>', 'how many. Default: 1 with --seed, 100 without', parseCount)
  .option('--show', 'also show runs in which nothing was broken')
  .option('--changes', 'also change who is in the ensemble, all the time')
  .option('--defect <issue>', `servers that are wrong as Apache's once were: ${ISSUES.join(', ')}`, parseDefect)
  .action(async (options: Options, command: Command) => {
    const runs = options.runs ?? (command.getOptionValueSource('seed') === 'cli' ? 1 : 100);
    process.exitCode = options.defect ? await showDefect(options.defect) : await runAll({ ...options, runs });
  });
await program.parseAsync();

/** @throws {InvalidArgumentError} no whole number */
function parseCount(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('It has to be a whole number.');
  return Number(text);
}

/** @throws {InvalidArgumentError} there is none of that name */
function parseDefect(issue: string): EnsembleDefect {
  const defect = ENSEMBLE_DEFECTS.find(({ apache = '' }) => apache.split(', ').includes(issue.toUpperCase()));
  if (!defect) throw new InvalidArgumentError(`There are ${ISSUES.join(', ')}.`);
  return defect;
}

/** @returns the exit code */
async function showDefect(defect: EnsembleDefect): Promise<number> {
  console.log(`These servers believe: ${defect.assumption}\n`);
  const run = await findViolation(defect);
  if (run) await reportViolation(run, defect.roles);
  else console.log('No promise was broken.');
  return run ? 0 : 1;
}

/** @returns the exit code */
async function runAll({ seed, runs, show, changes }: Options): Promise<number> {
  const tally = new Map<string, number>(COVERAGE_MARKS.map((mark) => [mark, 0]));
  const progress = new ProgressLine();
  for (let i = 0; i < runs; i++) {
    progress.show(`seed ${seed + i}, run ${i + 1} of ${runs}`);
    const run = await runEnsemblePlan(
      createEnsemblePlan(seed + i, { observerSource: 'either', reconfig: changes === true }),
    );
    progress.clear();
    if (run.violation) {
      await reportViolation(run);
      return 1;
    }
    if (show) console.log(`${formatPlan(run.plan)}\n${formatEnsembleDiagram(run)}`);
    for (const [mark, times] of countCoverageMarks(run)) tally.set(mark, (tally.get(mark) ?? 0) + times);
  }
  const coverageLines = [...tally].map(([mark, times]) => `${String(times).padStart(8)}  ${mark}\n`);
  const seeds = runs === 1 ? `Seed ${seed}` : `Seeds ${seed} to ${seed + runs - 1}`;
  console.log(`${seeds}: every promise was kept. What came up:\n${coverageLines.join('')}`);
  return 0;
}

async function reportViolation(run: EnsembleFaultRun, roles?: EnsembleDefect['roles']): Promise<void> {
  const formatViolation = ({ violation }: EnsembleFaultRun): string =>
    `${violation?.invariant} does not hold: ${violation?.details}.`;
  console.log(`${formatViolation(run)}\n\n${formatPlan(run.plan)}\nMaking it smaller …\n`);
  const smallest = await shrinkEnsemblePlan(run, roles);
  console.log(`${formatPlan(smallest.plan)}\n${formatEnsembleDiagram(smallest)}\n${formatViolation(smallest)}`);
}
