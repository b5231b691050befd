import Layout from '@theme/Layout';
import type { ReactNode } from 'react';
import Simulation from '../components/simulation';
import styles from '../reference/reference.module.css';

export default function Playground(): ReactNode {
  return (
    <Layout title="Playground" description="Simulated ZooKeeper servers and their clients, in your browser">
      <main className={styles.page} style={{ maxWidth: '84rem' }}>
        <h1>Playground</h1>
        <p>
          This page runs the book's code in a simulator: first a standalone server with three workers, then a
          three-server ensemble. Type an operation for a worker, inject a fault, click a link to cut it, or rewind and
          try something else. The same seed and actions always produce the same run, so the address of this page is
          enough to share one.
        </p>
        <Simulation scenario="free-play" seed={1} freePlay />
        <Simulation ensemble scenario="three-servers" seed={7} freePlay />
      </main>
    </Layout>
  );
}
