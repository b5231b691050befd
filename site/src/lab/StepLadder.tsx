import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import { describeRegression, type Place } from '../../../labs/runner/grading/place';
import type { CheckResult } from '../../../labs/runner/grading/result';
import type { LabData } from '../../plugins/lab-editor';
import styles from './lab.module.css';

interface Props {
  readonly lab: LabData;
  readonly place: Place;
  readonly failed: CheckResult;
}

/** How far the reader has come in the capstone, and the page to read next. */
export default function StepLadder({ lab, place, failed }: Props): ReactNode {
  const { steps = [] } = lab.manifest;
  const current = place.step;
  const regression = describeRegression(failed, place);
  return (
    <div data-step={current}>
      <progress aria-label="Steps passed" max={steps.length} value={current - 1} />
      <p>
        You are on step {current} of {steps.length}:{' '}
        <Link to={lab.stepHrefs[current - 1]}>{steps[current - 1]?.title}</Link>.{' '}
        {current === 2 && regression === null && (
          <span className={styles.good}>
            Your Zab replicates. <a href="#simulation">Watch it run on complete servers.</a>
          </span>
        )}
      </p>
      {regression && (
        <p data-regression>
          <b className={styles.bad}>Regression.</b> {regression}
        </p>
      )}
    </div>
  );
}
