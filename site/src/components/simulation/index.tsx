import BrowserOnly from '@docusaurus/BrowserOnly';
import { lazy, type ReactNode, Suspense, useEffect, useRef, useState } from 'react';
import type { PanelProps } from './StandalonePanel';
import styles from './styles.module.css';

const panels = {
  server: lazy(() => import('./StandalonePanel')),
  election: lazy(() => import('./ElectionPanel')),
  ensemble: lazy(() => import('./EnsemblePanel')),
  parties: lazy(() => import('./ProtocolPanel')),
};

interface Props extends PanelProps {
  /** Servers that elect a leader … */
  readonly election?: boolean;
  /** … a whole ensemble with its clients … */
  readonly ensemble?: boolean;
  /** … or a few machines with a small protocol. None of them: one server with its clients. */
  readonly parties?: boolean;
}

/**
 * Runs the servers of this book in the reader's browser: one with its clients, or several. The simulator is
 * loaded when the panel comes near the window, and begins to play when one can see it.
 */
export default function Simulation({ election, ensemble, parties, ...props }: Props): ReactNode {
  const Panel = panels[election ? 'election' : ensemble ? 'ensemble' : parties ? 'parties' : 'server'];
  return (
    <div className={styles.simulation}>
      <BrowserOnly fallback={<NoScriptFallback />}>
        {() => (
          <LoadWhenNearViewport>
            <Panel {...props} />
          </LoadWhenNearViewport>
        )}
      </BrowserOnly>
    </div>
  );
}

function NoScriptFallback(): ReactNode {
  return <p className={styles.loading}>Here a simulated server runs in your browser. It needs JavaScript.</p>;
}

function LoadWhenNearViewport({ children }: { readonly children: ReactNode }): ReactNode {
  const [isNear, setNear] = useState(false);
  const container = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (container.current === null) return;
    const observer = new IntersectionObserver(
      (entries) => {
        // A busy browser delivers several changes at once.
        if (entries.some(({ isIntersecting }) => isIntersecting)) setNear(true);
      },
      { rootMargin: '600px' },
    );
    observer.observe(container.current);
    return () => observer.disconnect();
  }, []);
  return (
    <div ref={container} className={styles.place}>
      {isNear && (
        <Suspense fallback={<p className={styles.loading}>The simulator is starting …</p>}>{children}</Suspense>
      )}
    </div>
  );
}
