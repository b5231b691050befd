/** The landing page's first screen. */
import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import { EVENING_TITLE, EVENING_URL, zabStep } from '../routes/steps';
import { useCapstoneStep } from '../routes/use-capstone-step';
import { useProgress } from '../routes/use-progress';
import styles from './hero.module.css';
import LiveEnsemble from './LiveEnsemble';

export default function Hero(): ReactNode {
  const [{ next: unchecked }, reached] = [useProgress(), useCapstoneStep()];
  // A reader of the capstone need not check off the steps that their code passes.
  const next = unchecked?.id === zabStep(1) ? (reached ?? unchecked) : unchecked;
  return (
    <div className={styles.hero}>
      <div className={styles.words}>
        <h1>See how ZooKeeper works</h1>
        <p>
          ZooKeeper is a fault-tolerant service that distributed programs use for locks, leader election and
          configuration. This book builds it in TypeScript, and runs it here.
        </p>
      </div>
      <LiveEnsemble />
      <div className={styles.ways}>
        <Link to={next?.href ?? EVENING_URL} className={styles.start}>
          <span>{next ? `Continue: ${next.title}` : EVENING_TITLE}</span> <span aria-hidden="true">→</span>
        </Link>
        <Link to="/famous-bugs" className={styles.bugs}>
          Famous bugs
        </Link>
      </div>
    </div>
  );
}
