/** The landing page's first screen. */
import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import styles from './hero.module.css';
import LiveEnsemble from './LiveEnsemble';

export default function Hero(): ReactNode {
  return (
    <div className={styles.hero}>
      <div className={styles.words}>
        <h1>See how ZooKeeper works</h1>
        <p>Zoowalk is a book that builds ZooKeeper in readable TypeScript, and its code is running on this page.</p>
      </div>
      <LiveEnsemble />
      <Link to="/one-evening" className={styles.start}>
        ZooKeeper in one evening <span aria-hidden="true">→</span>
      </Link>
    </div>
  );
}
