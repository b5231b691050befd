/**
 * The entry point of `npm run bugs:verify`, which proves that every bug case can be reproduced (`npm run bugs:verify --
 * 3 7` selects cases). The buggy file must fail with its wrong answer's message and a diagram, and the correct file
 * must pass the same run. The case must also decide on the invariant of every other check that the bug fails.
 */

import { copyWorkspace, loadLabs, projectWorkspace } from '../project.node.js';
import { bundleForShortRuns } from '../verify/short-runs.node.js';
import { invariantsOfCase, runCase, runChecks } from './case-runs.node.js';
import { type LoadedCase, loadCase } from './case-state.node.js';
import { CASES } from './cases.js';

const labs = await loadLabs();
using copy = copyWorkspace(labs);

/** @returns the problem, or null if there is none */
async function verifyCase(loadedCase: LoadedCase): Promise<string | null> {
  const program = await bundleForShortRuns(copy, loadedCase.lab);
  const runCheck = async (text: string, seeds: readonly number[] | null) =>
    (await runCase(copy, loadedCase, text, seeds, { program })).checks.find(
      ({ id }) => id === loadedCase.answer.caughtBy,
    );
  const failure = (await runCheck(loadedCase.wrong, null))?.failure ?? null;
  if (failure === null) return 'no run reproduces the bug';
  if (!failure.summary.includes(loadedCase.answer.message))
    return `the run fails with a different message: ${failure.summary}`;
  if (failure.diagram.length === 0) return 'the run has no diagram';
  const right = await runCheck(loadedCase.reference, [failure.seed as number]);
  if (right?.state !== 'passed') return `the correct file also fails with seed ${failure.seed}`;
  const { violated, checkIds } = await invariantsOfCase(loadedCase);
  const { checks } = await runChecks(
    copy,
    loadedCase,
    loadedCase.wrong,
    { only: checkIds, keepGoing: true },
    { program },
  );
  const decided = [...violated, ...(loadedCase.bug.holding ?? [])];
  const undecided = checks.find(({ state, invariant }) => state === 'failed' && !decided.includes(invariant));
  if (undecided === undefined) return null;
  return `${undecided.id} fails too. Add its invariant to \`violated\` or \`holding\`: ${undecided.invariant}`;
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
