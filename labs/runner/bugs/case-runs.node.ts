/** Runs a case's simulation, or a learner's own test, with a given file in place of the chapter's. */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Check, checks } from '../checks/checks.js';
import { copyWorkspace, ensureDir, type Lab, projectWorkspace, readText, type Workspace } from '../project.node.js';
import { CheckRunner, type RunnerOptions, type RunOptions } from '../sandbox/check-runner.node.js';
import type { CheckRun } from '../sandbox/run-collector.js';
import type { BugContext, LoadedCase } from './case-state.node.js';

/**
 * @param copy a copy of the project, whose learner file is overwritten
 * @param seeds null for the check's own seeds
 */
export const runCase = (
  copy: Workspace,
  loadedCase: Pick<LoadedCase, 'lab' | 'answer'>,
  text: string,
  seeds: readonly number[] | null,
  runnerOptions: RunnerOptions = {},
): Promise<CheckRun> =>
  runChecks(
    copy,
    loadedCase,
    text,
    { only: [loadedCase.answer.caughtBy], seeds, isReplay: seeds !== null },
    runnerOptions,
  );

export interface CaseInvariants {
  /** The choices that the learner is offered. */
  readonly all: readonly string[];
  readonly violated: readonly string[];
  /** The checks that the choices come from. */
  readonly checkIds: readonly string[];
}

/** Reads the invariants from the lab's checks, without running any. */
export async function invariantsOfCase({ lab, bug }: LoadedCase): Promise<CaseInvariants> {
  const infos = await loadCheckInfos(lab);
  // The invariants of a differential test or a search are too general to be an answer, and a budget is not about a bug.
  const general = infos.filter(({ layer }) => layer === 'comparison').map(({ invariant }) => invariant);
  const specific = infos.filter(
    ({ layer, invariant }) => (layer === 'unit' || layer === 'simulation') && !general.includes(invariant),
  );
  const ofLab = [...new Set(specific.map(({ invariant }) => invariant))];
  const own = bug.ownInvariant === undefined ? [] : [bug.ownInvariant];
  return {
    // At either end, it would stand out.
    all: ofLab.toSpliced(ofLab.length >> 1, 0, ...own),
    violated: [...bug.violated, ...own],
    checkIds: specific.map(({ id }) => id),
  };
}

/** Keyed by lab directory. A grade file registers its checks only on its first import. */
const checkInfoCache = new Map<string, readonly Check['text'][]>();

async function loadCheckInfos(lab: Lab): Promise<readonly Check['text'][]> {
  const cached = checkInfoCache.get(lab.folder);
  if (cached !== undefined) return cached;
  const before = checks.length;
  await import(pathToFileURL(projectWorkspace.labFile(lab, 'grade.test.ts')).href);
  const infos = checks.splice(before).map(({ text }) => text);
  checkInfoCache.set(lab.folder, infos);
  return infos;
}

export async function runChecks(
  copy: Workspace,
  { lab }: Pick<LoadedCase, 'lab'>,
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

export interface LearnerTestResult {
  /** Whether the test fails with the buggy file, and with the correct one. */
  readonly failsWithWrong: boolean;
  readonly failsWithRight: boolean;
  /** The test's output with the correct file. */
  readonly output: string;
}

/** @param path a program that imports the chapter's file by its specifier, and fails if it detects the bug */
export async function runLearnerTest(
  { workspace, labs }: BugContext,
  loadedCase: LoadedCase,
  path: string,
): Promise<LearnerTestResult> {
  const { number, lab, wrong, reference } = loadedCase;
  using copy = copyWorkspace(labs, workspace.root);
  const dir = copy.path('labs', 'bugs', String(number));
  ensureDir(dir);
  const program = `${dir}/${basename(path)}`;
  const runWith = (text: string): Promise<{ readonly fails: boolean; readonly output: string }> => {
    // A test may also import the file by a relative path.
    for (const target of [copy.learnerFile(lab), `${dir}/${lab.manifest.file}`]) writeFileSync(target, text);
    writeFileSync(program, readText(path));
    const args = [`--conditions=${lab.condition}`, '--import', 'tsx', program];
    const child = spawn(process.execPath, args, { cwd: copy.root, stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        output = (output + chunk.toString()).slice(-MAX_OUTPUT_CHARS);
      });
    }
    return new Promise((resolve, reject) => {
      child.once('error', reject);
      child.once('close', (code) => resolve({ fails: code !== 0, output }));
    });
  };
  const withWrong = await runWith(wrong);
  const withRight = await runWith(reference);
  return { failsWithWrong: withWrong.fails, failsWithRight: withRight.fails, output: withRight.output };
}

const MAX_OUTPUT_CHARS = 4000;
