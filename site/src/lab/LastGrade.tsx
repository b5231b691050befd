/** The grade of the last full run, which a reader who returns sees until the next. */
import type { ReactNode } from 'react';
import { capOf, describeViolations } from '../../../labs/runner/grading/cap';
import { stepReached } from '../../../labs/runner/grading/place';
import { earnedPoints, firstFailure, isStep } from '../../../labs/runner/grading/result';
import type { LabManifest } from '../../../labs/runner/manifest';
import styles from './lab.module.css';
import { fingerprintOf } from './saved-file';
import type { Grading } from './use-grading';

export interface Grade {
  /** The fingerprint of the text that was graded. */
  readonly file: string;
  readonly score: string;
}

export default function LastGrade({ grade, source }: { readonly grade: Grade; readonly source: string }): ReactNode {
  return (
    <div data-last-grade>
      <h2>Results</h2>
      <p className={styles.verdict}>{`Last grade: ${grade.score}.`}</p>
      {grade.file !== fingerprintOf(source) && <p className={styles.note}>The file has changed since it was graded.</p>}
    </div>
  );
}

/** @returns null if the run says nothing about the whole file */
export function gradeOf(grading: Grading, { points: of, steps = [] }: LabManifest): Grade | null {
  if (grading.isPartial || grading.types.state === 'not run') return null;
  const [file, failed] = [fingerprintOf(grading.source), firstFailure(grading)];
  // A run of the capstone stops at a step that fails, so its points are not the grade.
  if (failed !== null && isStep(failed)) return { file, score: `step ${stepReached(grading)} of ${steps.length}` };
  const points = earnedPoints(grading.checks);
  if (describeViolations(grading).length > 0)
    return { file, score: `${Math.min(points, capOf(of))} of ${of} points, unsafe` };
  const lacksBenchmark = failed === null && points > 0 && points < of;
  return { file, score: `${points} of ${of} points${lacksBenchmark ? ', without the benchmark' : ''}` };
}
