/**
 * The learner's progress in labs/.progress, which git ignores: the last grade, the hints shown, and the original
 * starter, which `update` needs as its merge base.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { withSafetyCap } from '../grading/cap.js';
import { FIRST_PLACE, type Place, placeAfter } from '../grading/place.js';
import { type Bests, withNewBests } from '../grading/records.js';
import { firstFailure, type GradeResult, hasFailure, publicSeedOf } from '../grading/result.js';
import { stepId, stepNumberOf } from '../manifest.js';
import { ensureDir, type Lab, PROGRESS_DIR, readText, type Workspace } from '../project.node.js';

export interface Progress extends Place {
  /** The best result so far. */
  readonly points: number;
  /** Whether any run has passed all checks, which unlocks the solution for good. */
  readonly hasPassed: boolean;
  /** Written by earlier releases instead of `lastGrade`: the fingerprint of the last file that passed. */
  readonly passedFile?: string;
  /** Null if there is none. Earlier releases did not store it. */
  readonly lastGrade?: Grade | null;
  /** The check that failed last, which `debug` and `view` default to. */
  readonly failedRun?: { readonly check: string; readonly seed: number | null } | undefined;
  /** How many hints were shown, by gap. */
  readonly hints: Readonly<Record<string, number>>;
  readonly bests?: Bests;
}

/** The fingerprints of a learner's file and of its checks. An unknown one is empty. */
export interface Versions {
  readonly file: string;
  readonly checks: string;
}

export interface Grade extends Versions {
  readonly state: 'passed' | 'failed' | 'unsafe';
  /** Null if only some checks ran. */
  readonly points: number | null;
}

const INITIAL_PROGRESS: Progress = { points: 0, hasPassed: false, ...FIRST_PLACE, hints: {} };

export function readProgress(workspace: Workspace, lab: Lab): Progress {
  try {
    const stored = JSON.parse(readText(progressFile(workspace, lab))) as Partial<Progress>;
    // Earlier releases stored only the gap.
    const progress = { ...INITIAL_PROGRESS, step: stepNumberOf(stored.gap ?? '') ?? 1, ...stored };
    return 'lastGrade' in stored ? progress : { ...progress, lastGrade: releasedGrade(workspace, lab, progress) };
  } catch {
    return INITIAL_PROGRESS;
  }
}

/** Earlier releases stored only the best result, and a fingerprint at most for a pass. */
function releasedGrade(workspace: Workspace, lab: Lab, { points, hasPassed, passedFile, gap }: Progress): Grade | null {
  if (passedFile !== undefined) return { state: 'passed', points, file: passedFile, checks: '' };
  if (points === 0 && gap === null) return null;
  const isPassing = hasPassed && gap === null;
  const isEdited = modifiedMs(workspace.learnerFile(lab)) > modifiedMs(progressFile(workspace, lab));
  const file = isEdited ? '' : fingerprintOf(workspace, lab);
  return { state: isPassing ? 'passed' : 'failed', points: isPassing || !hasPassed ? points : null, file, checks: '' };
}

export function saveProgress(workspace: Workspace, lab: Lab, change: Partial<Progress>): void {
  const path = progressFile(workspace, lab);
  ensureDir(dirname(path));
  writeFileSync(path, `${JSON.stringify({ ...readProgress(workspace, lab), ...change }, null, 2)}\n`);
}

/**
 * @param versions taken before the grading, because the learner may save the file during it; null if the result is not
 * that of the lab's file alone
 */
export function recordResult(workspace: Workspace, lab: Lab, result: GradeResult, versions: Versions | null): void {
  const { lastGrade = null, ...previous } = readProgress(workspace, lab);
  const isFullRun = result.state !== 'partial run';
  // The checks of a file that does not compile or load prove nothing.
  const { step, gap } = result.obstacle === null ? placeAfter(result, previous) : previous;
  const failed = firstFailure(result);
  saveProgress(workspace, lab, {
    ...(failed && { failedRun: { check: failed.id, seed: publicSeedOf(failed) } }),
    lastGrade: (versions && gradeAfter(lastGrade, result, versions)) ?? lastGrade,
    points: isFullRun ? Math.max(previous.points, result.points) : previous.points,
    ...(isFullRun && result.obstacle === null && { bests: withNewBests(previous.bests ?? {}, result.checks) }),
    hasPassed: previous.hasPassed || result.state === 'passed',
    step,
    gap: result.state === 'passed' ? null : gap,
  });
}

/** @returns null if the result adds nothing to the previous grade */
function gradeAfter(previous: Grade | null, result: GradeResult, versions: Versions): Grade | null {
  const state = result.state === 'passed' ? 'passed' : result.violated ? 'unsafe' : 'failed';
  if (result.state !== 'partial run') {
    return { ...versions, state, points: withSafetyCap(result, false).points };
  }
  const isSame = previous?.file === versions.file && previous.checks === versions.checks;
  const isKnown = isSame && (previous.state === state || previous.state === 'unsafe');
  return hasFailure(result) && !isKnown ? { ...versions, state, points: null } : null;
}

/** The last grade, unless the learner's file has changed since. */
export function gradeOfFile(workspace: Workspace, lab: Lab): Grade | null {
  const { lastGrade } = readProgress(workspace, lab);
  return lastGrade?.file && lastGrade.file === fingerprintOf(workspace, lab) ? lastGrade : null;
}

/** The capstone's step that the learner is on; null before the first grading, on the last step, and in any other lab. */
export function currentStep(workspace: Workspace, lab: Lab): number | null {
  const { step, gap } = readProgress(workspace, lab);
  return gap === stepId(step) ? step : null;
}

/** Whether the capstone's first step is still to be passed. */
export function isOnFirstStep(workspace: Workspace, lab: Lab): boolean {
  const { gap, step, hasPassed } = readProgress(workspace, lab);
  return !hasPassed && step === 1 && (gap === null || gap === stepId(1));
}

/** Whether the current contents of the file have passed all checks. */
export const isCurrentFilePassing = (workspace: Workspace, lab: Lab): boolean =>
  gradeOfFile(workspace, lab)?.state === 'passed';

export function versionsOf(workspace: Workspace, lab: Lab): Versions {
  const sources = (dir: string, pattern: RegExp): string[] =>
    readdirSync(dir)
      .filter((name) => pattern.test(name))
      .sort()
      .map((name) => readText(join(dir, name)));
  const checks = [
    ...sources(workspace.labFile(lab, '.'), /^grade(?!-picture|-problem).*\.ts$/),
    ...sources(workspace.path('labs', 'runner', 'checks'), /(?<!\.test)\.ts$/),
  ];
  return { file: fingerprintOf(workspace, lab), checks: hashOf(checks.join()) };
}

/** Stored in progress files, so it must not change: line endings and a byte order mark are part of it. */
function fingerprintOf(workspace: Workspace, lab: Lab): string {
  const path = workspace.learnerFile(lab);
  return existsSync(path) ? hashOf(readFileSync(path, 'utf8')) : '';
}

export const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Zero if there is no such file. */
const modifiedMs = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

/** The lab that the learner ran last; null before the first one. */
export function lastLab(workspace: Workspace, labs: readonly Lab[]): Lab | null {
  const lastRunMs = (lab: Lab): number => modifiedMs(progressFile(workspace, lab));
  const [last] = [...labs].sort((a, b) => lastRunMs(b) - lastRunMs(a));
  return last !== undefined && lastRunMs(last) > 0 ? last : null;
}

/** The starter that the learner's file was created from; null if unknown. */
export function readMergeBase(workspace: Workspace, lab: Lab): string | null {
  const path = mergeBaseFile(workspace, lab);
  return existsSync(path) ? readText(path) : null;
}

export function saveMergeBase(workspace: Workspace, lab: Lab, starter: string): void {
  const path = mergeBaseFile(workspace, lab);
  ensureDir(dirname(path));
  writeFileSync(path, starter);
}

const progressFile = (workspace: Workspace, { folder }: Pick<Lab, 'folder'>): string =>
  workspace.path('labs', PROGRESS_DIR, `${folder}.json`);

/** The last replay as text, or as a page with the player. */
export const replayFile = (workspace: Workspace, { folder }: Lab, extension: 'txt' | 'html'): string =>
  workspace.path('labs', PROGRESS_DIR, folder, `replay.${extension}`);

export const mergeBaseFile = (workspace: Workspace, { folder, manifest }: Lab): string =>
  workspace.path('labs', PROGRESS_DIR, folder, `${manifest.file}.starter`);
