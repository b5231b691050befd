import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import type { LabData } from '../../plugins/lab-editor';
import styles from './lab.module.css';

/** How far the reader has come in the capstone, and the page to read next. */
export default function StepLadder({ lab, current }: { readonly lab: LabData; readonly current: number }): ReactNode {
  const { steps = [] } = lab.manifest;
  return (
    <div data-step={current}>
      <progress aria-label="Steps passed" max={steps.length} value={current - 1} />
      <p>
        You are on step {current} of {steps.length}:{' '}
        <Link to={lab.stepHrefs[current - 1]}>{steps[current - 1]?.title}</Link>.{' '}
        {current === 2 && (
          <span className={styles.good}>
            Your Zab replicates. <a href="#simulation">Watch it run on complete servers.</a>
          </span>
        )}
      </p>
    </div>
  );
}
