import Link from '@docusaurus/Link';
import { useLocation } from '@docusaurus/router';
import { usePluginData } from '@docusaurus/useGlobalData';
import useIsBrowser from '@docusaurus/useIsBrowser';
import { linkedScenario } from '@simulator/player/run-link.js';
import Layout from '@theme/Layout';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import type { PlaygroundData } from '../../plugins/story-pages';
import Simulation from '../components/simulation';
import styles from '../reference/reference.module.css';

const DEFAULT_SCENARIO = 'three-servers';
const FREE_PLAY = [
  { scenario: DEFAULT_SCENARIO, label: 'Ensemble', to: '/playground' },
  { scenario: 'free-play', label: 'Standalone server', to: '/playground/?run=free-play&seed=1' },
];

export default function Playground(): ReactNode {
  const flags = usePluginData('zoowalk-story-pages') as PlaygroundData;
  const { search, key } = useLocation();
  // The server renders the page without a query.
  const linked = useIsBrowser() ? linkedScenario(search) : null;
  const scenario = linked !== null && Object.hasOwn(flags, linked) ? linked : DEFAULT_SCENARIO;
  const flag = flags[scenario];
  const freePlay = FREE_PLAY.some((each) => each.scenario === scenario);
  return (
    <Layout title="Playground" description="Simulated ZooKeeper servers and their clients, in your browser">
      <main className={styles.page} style={{ maxWidth: '84rem', paddingTop: '1rem' }}>
        <h1>Playground</h1>
        <p style={{ maxWidth: 'none' }}>
          Type an operation for a worker, inject a fault, or click a link to cut it. To share a run, copy the page's
          address.
        </p>
        <nav className={styles.choices} aria-label="What to simulate">
          {FREE_PLAY.map(({ label, to, ...each }) => (
            <Link
              key={to}
              to={to}
              className={clsx('pills__item', each.scenario === scenario && 'pills__item--active')}
              aria-current={each.scenario === scenario}
            >
              {label}
            </Link>
          ))}
        </nav>
        {linked !== null && linked !== scenario && (
          <p role="alert">The link names a scenario that does not exist, "{linked}". This is the default one.</p>
        )}
        {!freePlay && <h2>A shared run</h2>}
        <Simulation
          key={`${scenario} ${key}`}
          scenario={scenario}
          freePlay={freePlay}
          seed={7}
          {...(flag && { [flag]: true })}
        />
      </main>
    </Layout>
  );
}
