/**
 * A learner's state for the bug cases. `labs/bugs/3/` holds the buggy file of case 3, and `labs/.progress/bugs/` holds
 * the progress. Git ignores both.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { removeTree } from '#runtime/node/file-tree.node.js';
import type { Failure } from '../grading/result.js';
import { ensureDir, findLab, type Lab, LabError, PROGRESS_DIR, readText, type Workspace } from '../project.node.js';
import type { Theme } from '../report/theme.js';
import { baseAnswer, requireWrongAnswers, type WrongAnswer } from '../verify/known-answers.node.js';
import { displayPath } from '../workspace/learner-file.node.js';
import type { BugCase } from './bug-case.js';
import { CASES } from './cases.js';
import { withoutComments, withoutUnusedImports } from './wrong-lines.js';

export interface BugContext {
  readonly workspace: Workspace;
  readonly labs: readonly Lab[];
  readonly theme: Theme;
}

/** A case with its lab and source files. */
export interface LoadedCase {
  readonly number: number;
  readonly bug: BugCase;
  readonly lab: Lab;
  readonly answer: WrongAnswer;
  /** The buggy file as the learner received it, and the correct one. */
  readonly wrong: string;
  readonly reference: string;
}

/** Stored as JSON, so the keys must not change. */
export interface CaseProgress {
  /** The seed that reproduces the bug, or `test` if the learner's own test does. */
  readonly shownBy: number | 'test' | null;
  /** The failure in that run. */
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

/** @throws {LabError} if there is no such case */
export function loadCase({ workspace, labs }: Pick<BugContext, 'workspace' | 'labs'>, number: number): LoadedCase {
  const bug = CASES[number - 1];
  if (bug === undefined)
    throw new LabError(`There is no case ${number}. Choose 1 to ${CASES.length}. To list them: npm run bug`);
  const lab = findLab(labs, bug.lab);
  const answer = requireWrongAnswers(workspace, lab).find(({ name }) => name === bug.answer);
  if (answer === undefined) throw new LabError(`Case ${number}: solutions/${lab.folder}/wrong has no "${bug.answer}"`);
  const reference = withoutComments(baseAnswer(workspace, lab));
  return { number, bug, lab, answer, wrong: withoutUnusedImports(withoutComments(answer.text)), reference };
}

export const caseFilePath = ({ workspace }: Pick<BugContext, 'workspace'>, { number, lab }: LoadedCase): string =>
  workspace.path('labs', 'bugs', String(number), lab.manifest.file);

/** Relative to the project root. */
export const caseFileDisplayPath = (context: Pick<BugContext, 'workspace'>, loadedCase: LoadedCase): string =>
  displayPath(context.workspace, caseFilePath(context, loadedCase));

/** Creates the buggy file unless it already exists. */
export function ensureCaseFile(context: Pick<BugContext, 'workspace'>, loadedCase: LoadedCase): void {
  const path = caseFilePath(context, loadedCase);
  if (existsSync(path)) return;
  ensureDir(dirname(path));
  writeFileSync(path, loadedCase.wrong);
  writeFileSync(context.workspace.path('labs', 'bugs', 'tsconfig.json'), EDITOR_CONFIG);
}

/** Gives editors the project's compiler options for these files. */
const EDITOR_CONFIG = `${JSON.stringify({ extends: '../tsconfig.json', include: ['**/*.ts'] }, null, 2)}\n`;

/** Discards the learner's edits and progress. */
export function resetCase(context: Pick<BugContext, 'workspace'>, loadedCase: LoadedCase): void {
  removeTree(caseFilePath(context, loadedCase));
  removeTree(caseProgressPath(context, loadedCase.number));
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
