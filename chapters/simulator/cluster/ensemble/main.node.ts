/**
 * `npm run sim`: simulated ensembles, with clients, and everything that can go wrong. A run that breaks a promise is made as
 * small as it gets, and shown.
 */
import { Command, InvalidArgumentError } from 'commander';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { SITUATIONS, situationsOf } from '#simulator/cluster/ensemble/coverage-marks.js';
import { type EnsembleDefect, findOut } from '#simulator/cluster/ensemble/defect-injection.js';
import { ENSEMBLE_DEFECTS } from '#simulator/cluster/ensemble/ensemble-defects.js';
import { ensemblePicture } from '#simulator/cluster/ensemble/ensemble-diagram.js';
import {
  type PlannedEnsemble,
  runEnsemblePlan,
  shrinkEnsemblePlan,
} from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { makeEnsemblePlan, planText } from '#simulator/cluster/ensemble/ensemble-plan.js';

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
  .option('--seed <number>', 'of the first run; each further one has the next', count, Date.now() % 1_000_000)
  .option('--runs <number>', 'how many. Default: 1 with --seed, 100 without', count)
  .option('--show', 'also show runs in which nothing was broken')
  .option('--changes', 'also change who is in the ensemble, all the time')
  .option('--defect <issue>', `servers that are wrong as Apache's once were: ${ISSUES.join(', ')}`, defectOf)
  .action(async (options: Options, command: Command) => {
    const runs = options.runs ?? (command.getOptionValueSource('seed') === 'cli' ? 1 : 100);
    process.exitCode = options.defect ? await showDefect(options.defect) : await runAll({ ...options, runs });
  });
await program.parseAsync();

/** @throws {InvalidArgumentError} no whole number */
function count(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('It has to be a whole number.');
  return Number(text);
}

/** @throws {InvalidArgumentError} there is none of that name */
function defectOf(issue: string): EnsembleDefect {
  const defect = ENSEMBLE_DEFECTS.find(({ apache = '' }) => apache.split(', ').includes(issue.toUpperCase()));
  if (!defect) throw new InvalidArgumentError(`There are ${ISSUES.join(', ')}.`);
  return defect;
}

/** @returns the exit code */
async function showDefect(defect: EnsembleDefect): Promise<number> {
  console.log(`These servers believe: ${defect.belief}\n`);
  const run = await findOut(defect);
  if (run) await explain(run, defect.roles);
  else console.log('No promise was broken.');
  return run ? 0 : 1;
}

/** @returns the exit code */
async function runAll({ seed, runs, show, changes }: Options): Promise<number> {
  const tally = new Map<string, number>(SITUATIONS.map((situation) => [situation, 0]));
  const progress = new ProgressLine();
  for (let i = 0; i < runs; i++) {
    progress.show(`seed ${seed + i}, run ${i + 1} of ${runs}`);
    const run = await runEnsemblePlan(makeEnsemblePlan(seed + i, { observed: 'either', changes: changes === true }));
    progress.clear();
    if (run.breach) {
      await explain(run);
      return 1;
    }
    if (show) console.log(`${planText(run.plan)}\n${ensemblePicture(run)}`);
    for (const [situation, times] of situationsOf(run)) tally.set(situation, (tally.get(situation) ?? 0) + times);
  }
  const seen = [...tally].map(([situation, times]) => `${String(times).padStart(8)}  ${situation}\n`);
  const seeds = runs === 1 ? `Seed ${seed}` : `Seeds ${seed} to ${seed + runs - 1}`;
  console.log(`${seeds}: every promise was kept. What came up:\n${seen.join('')}`);
  return 0;
}

async function explain(run: PlannedEnsemble, roles?: EnsembleDefect['roles']): Promise<void> {
  const text = ({ breach }: PlannedEnsemble): string => `${breach?.promise} does not hold: ${breach?.story}.`;
  console.log(`${text(run)}\n\n${planText(run.plan)}\nMaking it smaller …\n`);
  const smallest = await shrinkEnsemblePlan(run, roles);
  console.log(`${planText(smallest.plan)}\n${ensemblePicture(smallest)}\n${text(smallest)}`);
}
