/**
 * `npm run lab 15 picture`: runs a lab's demo, `labs/NN-name/grade-picture.node.ts`, which shows the learner's file
 * working with real servers. It also runs after a pass. It is not graded, because it depends on other programs.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, projectWorkspace, readText } from '../project.node.js';
import { ensureLearnerFile } from '../workspace/learner-file.node.js';
import { currentStep } from '../workspace/progress.node.js';
import { SERVE_PLANS } from './serve-plans.js';

/** Allows for server startup and failure detection. */
export const DEMO_TIMEOUT_MS = 120_000;

export interface PictureFlags {
  readonly ascii?: boolean;
}

/** The capstone's own demo needs all of its steps. */
const demoScript = (lab: Lab): string =>
  projectWorkspace.labFile(
    lab,
    `grade-picture${currentStep(projectWorkspace, lab) === null ? '' : '-first-write'}.node.ts`,
  );
const problemScript = (lab: Lab): string => projectWorkspace.labFile(lab, 'grade-problem.node.ts');

export const hasDemo = (lab: Lab): boolean => existsSync(demoScript(lab));
/** Whether the lab has a demo of the problem, which works with the untouched starter. */
export const hasProblemDemo = (lab: Lab): boolean => existsSync(problemScript(lab));

export async function picture(lab: Lab, flags: PictureFlags): Promise<void> {
  const number = Number(lab.number);
  if (!hasDemo(lab)) {
    const instead =
      lab.number in SERVE_PLANS ? ` To run a real server with your file: npm run lab ${number} serve` : '';
    throw new LabError(`Lab ${number} has no demo.${instead}`);
  }
  ensureLearnerFile(projectWorkspace, lab);
  const unwritten = unwrittenGaps(readText(projectWorkspace.learnerFile(lab)));
  if (unwritten.length === 0) {
    process.exitCode = await runDemo(lab, flags);
    return;
  }
  const missing = `Not written yet: ${unwritten.join(', ')}.`;
  if (!hasProblemDemo(lab)) throw new LabError(`${missing} The demo needs all gaps filled.`);
  process.exitCode = await runProblemDemo(lab, flags);
  process.stdout.write(`${missing}\n`);
}

/** @returns the demo's exit code */
export const runDemo = (lab: Lab, flags: PictureFlags): Promise<number> => runScript(lab, demoScript(lab), flags);

/** Shows what goes wrong without the lab's code. @returns the demo's exit code */
export const runProblemDemo = (lab: Lab, flags: PictureFlags): Promise<number> =>
  runScript(lab, problemScript(lab), flags);

function runScript(lab: Lab, program: string, { ascii = false }: PictureFlags): Promise<number> {
  const imports = ['--import', 'tsx', '--import', './labs/runner/live/explain-failure.node.ts'];
  const args = [`--conditions=${lab.condition}`, ...imports, program, ...(ascii ? ['--ascii'] : [])];
  const child = spawn(process.execPath, args, { cwd: projectWorkspace.root, stdio: 'inherit' });
  const onTimeout = (): void => {
    process.stderr.write(`\nThe demo timed out after ${DEMO_TIMEOUT_MS / 1000} s and was stopped.\n`);
    child.kill('SIGKILL');
  };
  // No timeout on a terminal: the demo may be interactive, and the user can interrupt it.
  const timer = process.stdin.isTTY ? undefined : setTimeout(onTimeout, DEMO_TIMEOUT_MS);
  return new Promise((resolve) => {
    child.once('exit', (code) => {
      clearTimeout(timer);
      resolve(code ?? 1);
    });
  });
}
