/**
 * Proves that learners are shown what a case is about: `npm run bugs:verify`, or `npm run bugs:verify -- 3 7` for some. The
 * runs that catch the wrong file have to end as its answer says, with a picture, and the right file has to pass them.
 */

import { allLabs, copyWorkspace, ownWorkspace } from '../project.node.js';
import { bundleChecks } from '../verify/check-bundle.node.js';
import { promisesOf, runCase } from './case-runs.node.js';
import { type OpenCase, openCase } from './case-state.node.js';
import { CASES } from './cases.js';

const labs = await allLabs();
using copy = copyWorkspace(labs);

/** @returns null when all is as it should be */
async function complaintOf(open: OpenCase): Promise<string | null> {
  const program = await bundleChecks(copy, open.lab, [open.wrong]);
  const checkOf = async (text: string, seeds: readonly number[] | null) =>
    (await runCase(copy, open, text, seeds, { program })).checks.find(({ id }) => id === open.answer.caughtBy);
  const failure = (await checkOf(open.wrong, null))?.failure ?? null;
  if (failure === null) return 'no run shows it';
  if (!failure.summary.includes(open.answer.message)) return `the run says something else: ${failure.summary}`;
  if (failure.diagram.length === 0) return 'the run has no picture';
  const right = await checkOf(open.reference, [failure.seed as number]);
  if (right?.state !== 'passed') return `the right file fails, too, with seed ${failure.seed}`;
  const { all, broken } = await promisesOf(open);
  const unknown = broken.find((promise) => !all.includes(promise));
  return unknown === undefined ? null : `nobody is asked about the promise "${unknown}"`;
}

const chosen = process.argv.slice(2).map(Number);
for (const number of chosen.length > 0 ? chosen : CASES.map((_, index) => index + 1)) {
  const open = openCase({ workspace: ownWorkspace, labs }, number);
  const complaint = await complaintOf(open);
  console.log(
    `${complaint === null ? 'ok  ' : 'WRONG'} ${number} ${open.bug.title}${complaint === null ? '' : `: ${complaint}`}`,
  );
  if (complaint !== null) process.exitCode = 1;
}
