/**
 * Where a learner works on the cases: `labs/bugs/3/` has the wrong file of case 3, and `labs/.progress/bugs/` what was found
 * out. Neither is in git.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Failure } from '../grading/result.js';
import {
  type Lab,
  LabError,
  labNamed,
  makeFolder,
  PROGRESS_FOLDER,
  readText,
  type Workspace,
} from '../project.node.js';
import type { Paint } from '../report/theme.js';
import { type WrongAnswer, wrongAnswers } from '../verify/known-answers.node.js';
import { shownPath } from '../workspace/learner-file.node.js';
import type { BugCase } from './bug-case.js';
import { CASES } from './cases.js';
import { withoutIdleImports, withoutLabTags } from './wrong-lines.js';

export interface Desk {
  readonly workspace: Workspace;
  readonly labs: readonly Lab[];
  readonly paint: Paint;
}

/** A case with all that belongs to it. */
export interface OpenCase {
  readonly number: number;
  readonly bug: BugCase;
  readonly lab: Lab;
  readonly answer: WrongAnswer;
  /** The file as it was given to the learner, and as it should be. */
  readonly wrong: string;
  readonly reference: string;
}

/** What a learner has found out. */
export interface Findings {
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

const NOTHING: Findings = {
  shownBy: null,
  seen: null,
  hasPromise: false,
  hasLine: false,
  isMended: false,
  hasGivenUp: false,
  hints: 0,
};

/** @throws {LabError} there is no such case */
export function openCase({ workspace, labs }: Pick<Desk, 'workspace' | 'labs'>, number: number): OpenCase {
  const bug = CASES[number - 1];
  if (bug === undefined) throw new LabError(`There is no case ${number}. There are 1 to ${CASES.length}: npm run bug`);
  const lab = labNamed(labs, bug.lab);
  const answer = wrongAnswers(workspace, lab).find(({ name }) => name === bug.answer);
  if (answer === undefined) throw new LabError(`Case ${number}: solutions/${lab.folder}/wrong has no "${bug.answer}"`);
  const reference = withoutLabTags(readText(workspace.referenceFile(lab)));
  return { number, bug, lab, answer, wrong: withoutIdleImports(withoutLabTags(answer.text)), reference };
}

export const learnersPath = ({ workspace }: Pick<Desk, 'workspace'>, { number, lab }: OpenCase): string =>
  workspace.path('labs', 'bugs', String(number), lab.manifest.file);

/** As people write it. */
export const learnersName = (desk: Pick<Desk, 'workspace'>, open: OpenCase): string =>
  shownPath(desk.workspace, learnersPath(desk, open));

/** Puts the wrong file in its place, unless there is one already. */
export function putFile(desk: Pick<Desk, 'workspace'>, open: OpenCase): void {
  const path = learnersPath(desk, open);
  if (existsSync(path)) return;
  makeFolder(dirname(path));
  writeFileSync(path, open.wrong);
  writeFileSync(desk.workspace.path('labs', 'bugs', 'tsconfig.json'), EDITOR_CONFIG);
}

/** So that an editor knows by which rules the files are written. */
const EDITOR_CONFIG = `${JSON.stringify({ extends: '../tsconfig.json', include: ['**/*.ts'] }, null, 2)}\n`;

/** Begins anew. */
export function clear(desk: Pick<Desk, 'workspace'>, open: OpenCase): void {
  rmSync(learnersPath(desk, open), { force: true });
  rmSync(findingsPath(desk, open.number), { force: true });
}

export function readFindings(desk: Pick<Desk, 'workspace'>, number: number): Findings {
  try {
    return { ...NOTHING, ...(JSON.parse(readText(findingsPath(desk, number))) as Partial<Findings>) };
  } catch {
    return NOTHING;
  }
}

export function note(desk: Pick<Desk, 'workspace'>, number: number, found: Partial<Findings>): void {
  const path = findingsPath(desk, number);
  makeFolder(dirname(path));
  writeFileSync(path, `${JSON.stringify({ ...readFindings(desk, number), ...found }, null, 2)}\n`);
}

const findingsPath = ({ workspace }: Pick<Desk, 'workspace'>, number: number): string =>
  workspace.path('labs', PROGRESS_FOLDER, 'bugs', `${number}.json`);
