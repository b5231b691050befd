/**
 * Where a learner works on the cases: `labs/bugs/3/` has the wrong file of case 3, and `labs/.progress/bugs/` what was found
 * out. Neither is in git.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Failure } from '../grading/result.js';
import { ensureDir, findLab, type Lab, LabError, PROGRESS_DIR, readText, type Workspace } from '../project.node.js';
import type { Theme } from '../report/theme.js';
import { readWrongAnswers, type WrongAnswer } from '../verify/known-answers.node.js';
import { displayPath } from '../workspace/learner-file.node.js';
import type { BugCase } from './bug-case.js';
import { CASES } from './cases.js';
import { withoutLabTags, withoutUnusedImports } from './wrong-lines.js';

export interface BugContext {
  readonly workspace: Workspace;
  readonly labs: readonly Lab[];
  readonly theme: Theme;
}

/** A case with all that belongs to it. */
export interface LoadedCase {
  readonly number: number;
  readonly bug: BugCase;
  readonly lab: Lab;
  readonly answer: WrongAnswer;
  /** The file as it was given to the learner, and as it should be. */
  readonly wrong: string;
  readonly reference: string;
}

/** What a learner has found out. */
export interface CaseProgress {
  /** With which it shows; `test` when a test of the learner's own shows it. */
  readonly shownBy: number | 'test' | null;
  /** What that run found. */
  readonly seen: Pick<Failure, 'subject' | 'expected' | 'got' | 'summary'> | null;
  readonly hasPromise: boolean;
  readonly hasLine: boolean;
  readonly isMended: boolean;
  readonly hasGivenUp: boolean;
  /** How many hints were shown. */
  readonly hints: number;
}

const INITIAL_PROGRESS: CaseProgress = {
  shownBy: null,
  seen: null,
  hasPromise: false,
  hasLine: false,
  isMended: false,
  hasGivenUp: false,
  hints: 0,
};

/** @throws {LabError} there is no such case */
export function loadCase({ workspace, labs }: Pick<BugContext, 'workspace' | 'labs'>, number: number): LoadedCase {
  const bug = CASES[number - 1];
  if (bug === undefined) throw new LabError(`There is no case ${number}. There are 1 to ${CASES.length}: npm run bug`);
  const lab = findLab(labs, bug.lab);
  const answer = readWrongAnswers(workspace, lab).find(({ name }) => name === bug.answer);
  if (answer === undefined) throw new LabError(`Case ${number}: solutions/${lab.folder}/wrong has no "${bug.answer}"`);
  const reference = withoutLabTags(readText(workspace.referenceFile(lab)));
  return { number, bug, lab, answer, wrong: withoutUnusedImports(withoutLabTags(answer.text)), reference };
}

export const caseFilePath = ({ workspace }: Pick<BugContext, 'workspace'>, { number, lab }: LoadedCase): string =>
  workspace.path('labs', 'bugs', String(number), lab.manifest.file);

/** As people write it. */
export const caseFileDisplayPath = (context: Pick<BugContext, 'workspace'>, loadedCase: LoadedCase): string =>
  displayPath(context.workspace, caseFilePath(context, loadedCase));

/** Puts the wrong file in its place, unless there is one already. */
export function ensureCaseFile(context: Pick<BugContext, 'workspace'>, loadedCase: LoadedCase): void {
  const path = caseFilePath(context, loadedCase);
  if (existsSync(path)) return;
  ensureDir(dirname(path));
  writeFileSync(path, loadedCase.wrong);
  writeFileSync(context.workspace.path('labs', 'bugs', 'tsconfig.json'), EDITOR_CONFIG);
}

/** So that an editor knows by which rules the files are written. */
const EDITOR_CONFIG = `${JSON.stringify({ extends: '../tsconfig.json', include: ['**/*.ts'] }, null, 2)}\n`;

/** Begins anew. */
export function resetCase(context: Pick<BugContext, 'workspace'>, loadedCase: LoadedCase): void {
  rmSync(caseFilePath(context, loadedCase), { force: true });
  rmSync(caseProgressPath(context, loadedCase.number), { force: true });
}

export function readCaseProgress(context: Pick<BugContext, 'workspace'>, number: number): CaseProgress {
  try {
    return {
      ...INITIAL_PROGRESS,
      ...(JSON.parse(readText(caseProgressPath(context, number))) as Partial<CaseProgress>),
    };
  } catch {
    return INITIAL_PROGRESS;
  }
}

export function saveCaseProgress(
  context: Pick<BugContext, 'workspace'>,
  number: number,
  update: Partial<CaseProgress>,
): void {
  const path = caseProgressPath(context, number);
  ensureDir(dirname(path));
  writeFileSync(path, `${JSON.stringify({ ...readCaseProgress(context, number), ...update }, null, 2)}\n`);
}

const caseProgressPath = ({ workspace }: Pick<BugContext, 'workspace'>, number: number): string =>
  workspace.path('labs', PROGRESS_DIR, 'bugs', `${number}.json`);
