/**
 * `npm run lab 15 picture`: the learner's file among real servers, in `labs/NN-name/grade-picture.node.ts`, where a lab has
 * that. It is shown after a pass, too. Nothing is graded by it: other programs have a part in it.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, ownWorkspace, readText } from '../project.node.js';
import { startIfNew } from '../workspace/learner-file.node.js';

/** Servers have to start, and to notice that others are gone. */
const LIMIT_MS = 120_000;

export interface PictureFlags {
  readonly ascii?: boolean;
}

const pictureOf = (lab: Lab): string => ownWorkspace.labFile(lab, 'grade-picture.node.ts');
const problemOf = (lab: Lab): string => ownWorkspace.labFile(lab, 'grade-problem.node.ts');

export const hasPicture = (lab: Lab): boolean => existsSync(pictureOf(lab));
/** Whether there is something to see before anything is written. */
export const hasProblem = (lab: Lab): boolean => existsSync(problemOf(lab));

export async function picture(lab: Lab, flags: PictureFlags): Promise<void> {
  const number = Number(lab.number);
  if (!hasPicture(lab)) {
    const instead = lab.manifest.isOfClient ? '' : ` A real server on your file: npm run lab ${number} serve`;
    throw new LabError(`Lab ${number} has no picture.${instead}`);
  }
  startIfNew(ownWorkspace, lab);
  const open = unwrittenGaps(readText(ownWorkspace.learnerFile(lab)));
  if (open.length === 0) {
    process.exitCode = await showPicture(lab, flags);
    return;
  }
  const missing = `Not written yet: ${open.join(', ')}.`;
  if (!hasProblem(lab)) throw new LabError(`${missing} Before that there is nothing to see.`);
  process.exitCode = await showProblem(lab, flags);
  process.stdout.write(`${missing}\n`);
}

/** @returns the exit code of the program that shows it, as with the next one */
export const showPicture = (lab: Lab, flags: PictureFlags): Promise<number> => show(lab, pictureOf(lab), flags);

/** What goes wrong as long as nothing is written. */
export const showProblem = (lab: Lab, flags: PictureFlags): Promise<number> => show(lab, problemOf(lab), flags);

function show(lab: Lab, program: string, { ascii = false }: PictureFlags): Promise<number> {
  const args = [`--conditions=${lab.condition}`, '--import', 'tsx', program, ...(ascii ? ['--ascii'] : [])];
  const child = spawn(process.execPath, args, { cwd: ownWorkspace.root, stdio: 'inherit' });
  const end = (): void => {
    process.stderr.write(`\nThe picture is not finished after ${LIMIT_MS / 1000} s, and is ended.\n`);
    child.kill('SIGKILL');
  };
  // Who sits at a terminal may have a part in it, and can end it.
  const limit = process.stdin.isTTY ? undefined : setTimeout(end, LIMIT_MS);
  return new Promise((resolve) => {
    child.once('exit', (code) => {
      clearTimeout(limit);
      resolve(code ?? 1);
    });
  });
}
