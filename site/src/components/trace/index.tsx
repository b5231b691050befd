import { lazy, type ReactNode, Suspense, useEffect, useRef, useState } from 'react';
import styles from './trace.module.css';

const Traces = lazy(() => import('./Traces'));

interface Props {
  /** Names from traces/scenarios/, separated by spaces. */
  readonly scenarios: string;
  /** The chapter's folder, which plugins/remark-traces.ts adds. */
  readonly chapter: string;
}

/** Plays recorded runs of Apache ZooKeeper. The player and the recordings load when it nears the viewport. */
export default function Trace({ scenarios, chapter }: Props): ReactNode {
  const [isNear, setNear] = useState(false);
  const container = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => {
        if (entries.some(({ isIntersecting }) => isIntersecting)) setNear(true);
      },
      { rootMargin: '600px' },
    );
    if (container.current !== null) observer.observe(container.current);
    return () => observer.disconnect();
  }, []);
  const placeholder = (
    <p className={styles.placeholder}>
      <span>
        The recording of Apache ZooKeeper is loading. Without JavaScript, run{' '}
        <code>npm run trace {scenarios.split(' ')[0]}</code>.
      </span>
    </p>
  );
  return (
    <div ref={container} className={styles.trace} data-traces={scenarios}>
      <Suspense fallback={placeholder}>
        {isNear ? <Traces scenarios={scenarios} chapter={chapter} placeholder={placeholder} /> : placeholder}
      </Suspense>
    </div>
  );
}
