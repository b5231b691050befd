/**
 * The entry point of `npm run labs:verify`, which verifies every lab in a copy of the project: the files of the
 * exported autograder.
 *
 *     npm run labs:verify -- 11              verify only that lab
 *     npm run labs:verify -- 11 --only right  verify only the answers whose name matches
 *     npm run labs:verify -- --no-cache      ignore cached results
 *     npm run labs:verify -- --no-mutants    skip mutation testing
 *     npm run labs:verify -- --quick         grade every answer, with fewer checks and seeds
 *     npm run labs:verify -- --sample        grade only a fixed sample of the answers
 */
import { availableParallelism } from 'node:os';
import { Command, CommanderError, InvalidArgumentError } from 'commander';
import { GapError } from '../generate/gaps.js';
import { findLab, type Lab, LabError, loadLabs } from '../project.node.js';
import { VerifyCache } from './cache.node.js';
import { SCRIPTED_LAB, unpackAutograder, verifyAutograderScript } from './exported-autograder.node.js';
import { verifyMutants } from './mutants.node.js';
import { type Verdict, verifyLab } from './verify-lab.node.js';

interface VerifyOptions {
  readonly cache: boolean;
  readonly mutants: boolean;
  readonly quick?: boolean;
  readonly sample?: boolean;
  readonly only?: RegExp;
}

const program = new Command('npm run labs:verify --')
  .description('Verify every lab: its starter, right answers, wrong answers and mutants.')
  .argument('[labs...]', 'verify only these labs')
  .option('--only <pattern>', 'verify only the answers whose name matches, such as "wrong|mutants"', parsePattern)
  .option('--no-cache', 'ignore cached results')
  .option('--no-mutants', 'skip mutation testing')
  .option(
    '--quick',
    "grade every answer, but with fewer checks and seeds; skip the mutants and the autograder's script",
  )
  .option('--sample', 'grade only the starter, the reference and one wrong answer')
  .exitOverride();

try {
  await program.parseAsync();
  const options = program.opts<VerifyOptions>();
  const labs = await loadLabs();
  const selected = program.args.length === 0 ? labs : program.args.map((name) => findLab(labs, name));
  process.exitCode = (await verify(labs, selected, options)) ? 0 : 1;
} catch (error) {
  if (error instanceof LabError || error instanceof GapError) console.error(error.message);
  else if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error instanceof CommanderError ? error.exitCode : 1;
}
process.exit();

async function verify(
  labs: readonly Lab[],
  selected: readonly Lab[],
  { cache: usesCache, mutants: withMutants, quick = false, sample = false, only = /^/ }: VerifyOptions,
): Promise<boolean> {
  const scriptedLab = findLab(labs, SCRIPTED_LAB);
  using workspace = unpackAutograder(labs, scriptedLab);
  const cache = new VerifyCache(usesCache);
  const all: Verdict[] = [];
  const failures: string[] = [];
  // The later labs take longest. If they started last, the other cores would idle at the end.
  const queue = selected.toReversed();
  // Labs can share the copy, because each writes only its own learner file.
  const worker = async (): Promise<void> => {
    for (let lab = queue.shift(); lab !== undefined; lab = queue.shift()) {
      const { number } = lab;
      const onVerdict = (verdict: Verdict): void => {
        all.push(verdict);
        console.log(formatVerdict(number, verdict));
        if (verdict.problem !== null) failures.push(formatVerdict(number, verdict));
      };
      await verifyLab(
        workspace,
        lab,
        { cache, filter: only, depth: quick ? 'quick' : 'full', isSample: sample },
        onVerdict,
      );
      // An interrupted run can resume from here. The file is too large to rewrite after every verdict.
      cache.save();
      if (quick || sample) continue;
      // Gradescope runs the script on Linux.
      if (lab === scriptedLab && process.platform !== 'win32' && only.test('autograder'))
        onVerdict(await verifyAutograderScript(workspace, lab));
      if (withMutants && only.test('mutants')) onVerdict(await verifyMutants(workspace, lab, cache));
      cache.save();
    }
  };
  // One more than there are cores, because a worker waits while this process type-checks for another.
  await Promise.all(Array.from({ length: availableParallelism() + 1 }, worker));
  const cachedCount = all.filter(({ isFromCache }) => isFromCache).length;
  if (failures.length > 0) console.log(`\n${failures.join('\n')}`);
  console.log(
    `\n${all.length - failures.length} passed, ${failures.length} failed${cachedCount > 0 ? ` (${cachedCount} cached)` : ''}`,
  );
  return failures.length === 0;
}

function parsePattern(text: string): RegExp {
  try {
    return new RegExp(text);
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message);
  }
}

function formatVerdict(lab: string, { name, problem, isFromCache, seconds }: Verdict): string {
  const time = isFromCache ? 'cached' : seconds === 0 ? '' : `${seconds.toFixed(1)} s`;
  const line = `lab ${lab}  ${problem === null ? 'ok  ' : 'FAIL'}  ${name.padEnd(60)} ${time}`.trimEnd();
  return problem === null ? line : `${line}\n        ${problem}`;
}
