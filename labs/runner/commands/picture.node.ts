/**
 * `npm run lab 15 picture`: the learner's file among real servers, in `labs/NN-name/grade-picture.node.ts`, where a lab has
 * that. It is shown after a pass, too. Nothing is graded by it: other programs have a part in it.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, projectWorkspace, readText } from '../project.node.js';
import { ensureLearnerFile } from '../workspace/learner-file.node.js';

/** Servers have to start, and to notice that others are gone. */
const TIMEOUT_MS = 120_000;

export interface PictureFlags {
  readonly ascii?: boolean;
}

const demoScript = (lab: Lab): string => projectWorkspace.labFile(lab, 'grade-picture.node.ts');
const problemScript = (lab: Lab): string => projectWorkspace.labFile(lab, 'grade-problem.node.ts');

export const hasDemo = (lab: Lab): boolean => existsSync(demoScript(lab));
/** Whether there is something to see before anything is written. */
export const hasProblemDemo = (lab: Lab): boolean => existsSync(problemScript(lab));

export async function picture(lab: Lab, flags: PictureFlags): Promise<void> {
  const number = Number(lab.number);
  if (!hasDemo(lab)) {
    const instead = lab.manifest.isClientSide ? '' : ` A real server on your file: npm run lab ${number} serve`;
    throw new LabError(`Lab ${number} has no picture.${instead}`);
  }
  ensureLearnerFile(projectWorkspace, lab);
  const unwritten = unwrittenGaps(readText(projectWorkspace.learnerFile(lab)));
  if (unwritten.length === 0) {
    process.exitCode = await runDemo(lab, flags);
    return;
  }
  const missing = `Not written yet: ${unwritten.join(', ')}.`;
  if (!hasProblemDemo(lab)) throw new LabError(`${missing} Before that there is nothing to see.`);
  process.exitCode = await runProblemDemo(lab, flags);
  process.stdout.write(`${missing}\n`);
}

/** @returns the exit code of the program that shows it, as with the next one */
export const runDemo = (lab: Lab, flags: PictureFlags): Promise<number> => runScript(lab, demoScript(lab), flags);

/** What goes wrong as long as nothing is written. */
export const runProblemDemo = (lab: Lab, flags: PictureFlags): Promise<number> =>
  runScript(lab, problemScript(lab), flags);

function runScript(lab: Lab, program: string, { ascii = false }: PictureFlags): Promise<number> {
  const args = [`--conditions=${lab.condition}`, '--import', 'tsx', program, ...(ascii ? ['--ascii'] : [])];
  const child = spawn(process.execPath, args, { cwd: projectWorkspace.root, stdio: 'inherit' });
  const onTimeout = (): void => {
    process.stderr.write(`\nThe picture is not finished after ${TIMEOUT_MS / 1000} s, and is ended.\n`);
    child.kill('SIGKILL');
  };
  // Who sits at a terminal may have a part in it, and can end it.
  const timer = process.stdin.isTTY ? undefined : setTimeout(onTimeout, TIMEOUT_MS);
  return new Promise((resolve) => {
    child.once('exit', (code) => {
      clearTimeout(timer);
      resolve(code ?? 1);
    });
  });
}
