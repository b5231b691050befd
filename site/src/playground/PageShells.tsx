/** An exercise in a page of the book. On paper and without JavaScript, its transcripts stand in for the shells. */
import { lazy, type ReactNode, useState } from 'react';
import { LoadWhenNearViewport } from '../components/simulation';
import buttons from '../components/simulation/styles.module.css';
import styles from './playground.module.css';

const PageRun = lazy(() => import('./PageRun'));

export default function PageShells(props: {
  readonly 'data-exercise': string;
  readonly children: ReactNode;
}): ReactNode {
  const [runCount, setRunCount] = useState(0);
  return (
    <>
      <div className={styles.inPage} data-shells>
        <LoadWhenNearViewport>
          <PageRun key={runCount} {...JSON.parse(props['data-exercise'])} />
        </LoadWhenNearViewport>
        <button type="button" className={buttons.button} onClick={() => setRunCount(runCount + 1)}>
          Start over
        </button>
      </div>
      <div hidden>{props.children}</div>
    </>
  );
}
