/** One step, outside its tour. It has no anchor, because in a lesson the step's fragment forwards to the tour's page. */
import Link from '@docusaurus/Link';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import type { StepData } from './format';
import StepBody from './StepBody';
import styles from './trace.module.css';

export default function Step({
  name,
  step,
  url,
  isApacheOnly,
}: StepData & { readonly isApacheOnly?: boolean }): ReactNode {
  return (
    <div className={clsx(styles.step, styles.single)} data-step={name} data-open={step.numbers[0]}>
      <StepBody trace={name} step={step} isOpen isApacheOnly={isApacheOnly}>
        <Link to={url} className={styles.tourLink}>
          Step {step.numbers[0]} in the tour
        </Link>
      </StepBody>
    </div>
  );
}
