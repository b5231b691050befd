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
import { allLabs, copyWorkspace, type Lab, LabError, labNamed } from '../project.node.js';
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
  const labs = await allLabs();
  const chosen = program.args.length === 0 ? labs : program.args.map((name) => labNamed(labs, name));
  process.exitCode = (await verify(labs, chosen, cache, mutants)) ? 0 : 1;
} catch (error) {
  if (error instanceof LabError || error instanceof GapError) console.error(error.message);
  else if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error instanceof CommanderError ? error.exitCode : 1;
}
process.exit();

async function verify(
  labs: readonly Lab[],
  chosen: readonly Lab[],
  usesCache: boolean,
  withMutants: boolean,
): Promise<boolean> {
  using workspace = copyWorkspace(labs);
  const cache = new VerifyCache(usesCache);
  const all: Verdict[] = [];
  const bad: string[] = [];
  const waiting = [...chosen];
  // Each lab has its own file in the copy, so that they don't get in each other's way.
  const verifySome = async (): Promise<void> => {
    for (let lab = waiting.shift(); lab !== undefined; lab = waiting.shift()) {
      const { number } = lab;
      const say = (verdict: Verdict): void => {
        all.push(verdict);
        console.log(lineOf(number, verdict));
        if (verdict.complaint !== null) bad.push(lineOf(number, verdict));
        // Whoever stops this goes on from here the next time.
        cache.save();
      };
      await verifyLab(workspace, lab, cache, say);
      if (withMutants) say(await verifyMutants(workspace, lab, cache));
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, verifySome));
  const known = all.filter(({ isFromCache }) => isFromCache).length;
  if (bad.length > 0) console.log(`\n${bad.join('\n')}`);
  console.log(
    `\n${all.length - bad.length} passed, ${bad.length} failed${known > 0 ? ` (${known} were known already)` : ''}`,
  );
  return bad.length === 0;
}

function lineOf(lab: string, { name, complaint, isFromCache, seconds }: Verdict): string {
  const time = isFromCache ? 'known' : seconds === 0 ? '' : `${seconds.toFixed(1)} s`;
  const line = `lab ${lab}  ${complaint === null ? 'ok  ' : 'FAIL'}  ${name.padEnd(60)} ${time}`.trimEnd();
  return complaint === null ? line : `${line}\n        ${complaint}`;
}
