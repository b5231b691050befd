/**
 * `npm run labs:verify`: proves that every lab is in order, in a copy of the project.
 *
 *     npm run labs:verify -- 11              only that lab
 *     npm run labs:verify -- --no-cache      everything anew
 *     npm run labs:verify -- --no-mutants    without the mutants
 */
import { availableParallelism } from 'node:os';
import { Command, CommanderError } from 'commander';
import { GapError } from '../generate/gaps.js';
import { copyWorkspace, findLab, type Lab, LabError, loadLabs } from '../project.node.js';
import { VerifyCache } from './cache.node.js';
import { verifyMutants } from './mutants.node.js';
import { type Verdict, verifyLab } from './verify-lab.node.js';

const program = new Command('npm run labs:verify --')
  .description('Proves that every lab is in order: starters, answers, wrong answers, mutants.')
  .argument('[labs...]', 'only these')
  .option('--no-cache', 'find everything out anew')
  .option('--no-mutants', 'without the mutants')
  .exitOverride();

try {
  await program.parseAsync();
  const { cache, mutants } = program.opts<{ cache: boolean; mutants: boolean }>();
  const labs = await loadLabs();
  const selected = program.args.length === 0 ? labs : program.args.map((name) => findLab(labs, name));
  process.exitCode = (await verify(labs, selected, cache, mutants)) ? 0 : 1;
} catch (error) {
  if (error instanceof LabError || error instanceof GapError) console.error(error.message);
  else if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error instanceof CommanderError ? error.exitCode : 1;
}
process.exit();

async function verify(
  labs: readonly Lab[],
  selected: readonly Lab[],
  usesCache: boolean,
  withMutants: boolean,
): Promise<boolean> {
  using workspace = copyWorkspace(labs);
  const cache = new VerifyCache(usesCache);
  const all: Verdict[] = [];
  const failures: string[] = [];
  const queue = [...selected];
  // Each lab has its own file in the copy, so that they don't get in each other's way.
  const worker = async (): Promise<void> => {
    for (let lab = queue.shift(); lab !== undefined; lab = queue.shift()) {
      const { number } = lab;
      const onVerdict = (verdict: Verdict): void => {
        all.push(verdict);
        console.log(formatVerdict(number, verdict));
        if (verdict.problem !== null) failures.push(formatVerdict(number, verdict));
        // Whoever stops this goes on from here the next time.
        cache.save();
      };
      await verifyLab(workspace, lab, cache, onVerdict);
      if (withMutants) onVerdict(await verifyMutants(workspace, lab, cache));
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, worker));
  const cachedCount = all.filter(({ isFromCache }) => isFromCache).length;
  if (failures.length > 0) console.log(`\n${failures.join('\n')}`);
  console.log(
    `\n${all.length - failures.length} passed, ${failures.length} failed${cachedCount > 0 ? ` (${cachedCount} were known already)` : ''}`,
  );
  return failures.length === 0;
}

function formatVerdict(lab: string, { name, problem, isFromCache, seconds }: Verdict): string {
  const time = isFromCache ? 'known' : seconds === 0 ? '' : `${seconds.toFixed(1)} s`;
  const line = `lab ${lab}  ${problem === null ? 'ok  ' : 'FAIL'}  ${name.padEnd(60)} ${time}`.trimEnd();
  return problem === null ? line : `${line}\n        ${problem}`;
}
