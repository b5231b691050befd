/** Runs the simulation of a case, or a learner's own test, with a file in the place of the chapter's. */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Check, checks } from '../checks/checks.node.js';
import { copyWorkspace, type Lab, makeFolder, ownWorkspace, readText, type Workspace } from '../project.node.js';
import { type CheckRun, CheckRunner, type RunnerOptions, type RunOptions } from '../sandbox/check-runner.node.js';
import type { Desk, OpenCase } from './case-state.node.js';

/**
 * @param copy of the project, in which files come and go
 * @param seeds null for those that the check itself has
 */
export const runCase = (
  copy: Workspace,
  open: Pick<OpenCase, 'lab' | 'answer'>,
  text: string,
  seeds: readonly number[] | null,
  runnerOptions: RunnerOptions = {},
): Promise<CheckRun> =>
  runChecks(copy, open, text, { only: [open.answer.caughtBy], seeds, isReplay: seeds !== null }, runnerOptions);

/** What must hold, and which of that does not. The checks say so; none of them runs for it. */
export async function promisesOf({
  lab,
  answer,
  bug,
}: OpenCase): Promise<{ readonly all: readonly string[]; readonly broken: readonly string[] }> {
  const texts = await checkTextsOf(lab);
  const invariantsOf = (isWanted: (check: Check['text']) => boolean): string[] =>
    texts.filter(isWanted).map(({ invariant }) => invariant);
  // That each function does what its comment says is no answer to anything.
  const general = invariantsOf(({ layer }) => layer === 'comparison');
  const all = new Set(invariantsOf(({ layer }) => layer !== 'comparison'));
  return {
    all: [...all].filter((text) => !general.includes(text)),
    broken: [...invariantsOf(({ id }) => id === answer.caughtBy), ...(bug.alsoBroken ?? [])],
  };
}

/** By the folder of the lab, since a file of checks adds them only when it is loaded for the first time. */
const knownTexts = new Map<string, readonly Check['text'][]>();

async function checkTextsOf(lab: Lab): Promise<readonly Check['text'][]> {
  const known = knownTexts.get(lab.folder);
  if (known !== undefined) return known;
  const before = checks.length;
  await import(pathToFileURL(ownWorkspace.labFile(lab, 'grade.test.ts')).href);
  const texts = checks.splice(before).map(({ text }) => text);
  knownTexts.set(lab.folder, texts);
  return texts;
}

async function runChecks(
  copy: Workspace,
  { lab }: Pick<OpenCase, 'lab'>,
  text: string,
  options: RunOptions,
  runnerOptions: RunnerOptions,
): Promise<CheckRun> {
  writeFileSync(copy.learnerFile(lab), text);
  const runner = new CheckRunner(copy, lab, [], runnerOptions);
  try {
    return await runner.run(options);
  } finally {
    runner.close();
  }
}

export interface OwnTest {
  /** Whether it fails, with the wrong file and with the right one. */
  readonly failsWithWrong: boolean;
  readonly failsWithRight: boolean;
  /** What it has printed with the right one. */
  readonly printed: string;
}

/** @param path of a program that imports the chapter's file by its name, and fails when something is wrong */
export async function runOwnTest({ workspace, labs }: Desk, open: OpenCase, path: string): Promise<OwnTest> {
  const { number, lab, wrong, reference } = open;
  using copy = copyWorkspace(labs, workspace.root);
  const folder = copy.path('labs', 'bugs', String(number));
  makeFolder(folder);
  const program = `${folder}/${basename(path)}`;
  const runWith = (text: string): Promise<{ readonly fails: boolean; readonly printed: string }> => {
    // Whoever imports it from beside the test gets the same one.
    for (const place of [copy.learnerFile(lab), `${folder}/${lab.manifest.file}`]) writeFileSync(place, text);
    writeFileSync(program, readText(path));
    const args = [`--conditions=${lab.condition}`, '--import', 'tsx', program];
    const child = spawn(process.execPath, args, { cwd: copy.root, stdio: ['ignore', 'pipe', 'pipe'] });
    let printed = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        printed = (printed + chunk.toString()).slice(-MOST_PRINTED);
      });
    }
    return new Promise((resolve, reject) => {
      child.once('error', reject);
      child.once('close', (code) => resolve({ fails: code !== 0, printed }));
    });
  };
  const withWrong = await runWith(wrong);
  const withRight = await runWith(reference);
  return { failsWithWrong: withWrong.fails, failsWithRight: withRight.fails, printed: withRight.printed };
}

const MOST_PRINTED = 4000;
