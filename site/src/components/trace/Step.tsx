/** One step of a tour, in a lesson. It has no anchor, because there the step's fragment forwards to the tour's page. */
import Link from '@docusaurus/Link';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import type { StepData } from './format';
import StepBody from './StepBody';
import styles from './trace.module.css';

interface Props {
  readonly 'data-step': string;
  /** The listing of our method, for paper and for a browser without JavaScript. */
  readonly children?: ReactNode;
}

export default function Step({ 'data-step': json, children }: Props): ReactNode {
  const { name, step, url } = JSON.parse(json) as StepData;
  return (
    <div className={clsx(styles.step, styles.single)} data-step={name} data-open={step.numbers[0]}>
      <StepBody trace={name} step={step} isOpen>
        <Link to={url} className={styles.tourLink}>
          Step {step.numbers[0]} in the tour
        </Link>
      </StepBody>
      <div className={styles.listing}>{children}</div>
    </div>
  );
}
