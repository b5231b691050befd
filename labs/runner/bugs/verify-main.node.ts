/**
 * Proves that learners are shown what a case is about: `npm run bugs:verify`, or `npm run bugs:verify -- 3 7` for some. The
 * runs that catch the wrong file have to end as its answer says, with a picture, and the right file has to pass them.
 */

import { copyWorkspace, loadLabs, projectWorkspace } from '../project.node.js';
import { bundleChecks } from '../verify/check-bundle.node.js';
import { invariantsOfCase, runCase } from './case-runs.node.js';
import { type LoadedCase, loadCase } from './case-state.node.js';
import { CASES } from './cases.js';

const labs = await loadLabs();
using copy = copyWorkspace(labs);

/** @returns null when all is as it should be */
async function verifyCase(loadedCase: LoadedCase): Promise<string | null> {
  const program = await bundleChecks(copy, loadedCase.lab, [loadedCase.wrong]);
  const runCheck = async (text: string, seeds: readonly number[] | null) =>
    (await runCase(copy, loadedCase, text, seeds, { program })).checks.find(
      ({ id }) => id === loadedCase.answer.caughtBy,
    );
  const failure = (await runCheck(loadedCase.wrong, null))?.failure ?? null;
  if (failure === null) return 'no run shows it';
  if (!failure.summary.includes(loadedCase.answer.message)) return `the run says something else: ${failure.summary}`;
  if (failure.diagram.length === 0) return 'the run has no picture';
  const right = await runCheck(loadedCase.reference, [failure.seed as number]);
  if (right?.state !== 'passed') return `the right file fails, too, with seed ${failure.seed}`;
  const { all, violated } = await invariantsOfCase(loadedCase);
  const unknown = violated.find((invariant) => !all.includes(invariant));
  return unknown === undefined ? null : `nobody is asked about the promise "${unknown}"`;
}

const selected = process.argv.slice(2).map(Number);
for (const number of selected.length > 0 ? selected : CASES.map((_, index) => index + 1)) {
  const loadedCase = loadCase({ workspace: projectWorkspace, labs }, number);
  const problem = await verifyCase(loadedCase);
  console.log(
    `${problem === null ? 'ok  ' : 'WRONG'} ${number} ${loadedCase.bug.title}${problem === null ? '' : `: ${problem}`}`,
  );
  if (problem !== null) process.exitCode = 1;
}
