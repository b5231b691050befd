/** The benchmarks page: the results of one run, the method, and the fact coverage. */
import Link from '@docusaurus/Link';
import Heading from '@theme/Heading';
import Layout from '@theme/Layout';
import type { ReactNode } from 'react';
import type { BenchmarksData, SectionId } from '../../plugins/benchmarks';
import styles from './benchmarks/benchmarks.module.css';
import ChartCard from './benchmarks/ChartCard';
import FactCoverage from './benchmarks/FactCoverage';
import { HowToRead, Method } from './benchmarks/Method';
import Summary from './benchmarks/Summary';
import reference from './reference.module.css';

interface Section {
  readonly id: SectionId;
  readonly title: string;
  readonly about: ReactNode;
}

const SECTIONS: readonly Section[] = [
  {
    id: 'ensemble',
    title: 'Ensembles',
    about:
      'An ensemble acknowledges a write once a quorum of its servers has logged it. All servers run on one machine, so these results include no network delay. Clients are spread over the servers unless a row names the one that they use.',
  },
  {
    id: 'failover',
    title: 'Failover',
    about: (
      <>
        The benchmark measures the time from killing the leader until a client of the other servers completes a write.
        Most of it is the <Link to="/chapters/15-fast-leader-election">leader election</Link>.
      </>
    ),
  },
  {
    id: 'standalone',
    title: 'Standalone server',
    about:
      'A standalone server replicates nothing, but it still fsyncs every write before it replies. With many requests in flight, one fsync and one socket write can serve a whole batch.',
  },
  {
    id: 'rate',
    title: 'Latency at a fixed rate',
    about:
      'Clients send requests on a fixed schedule, whether or not earlier ones have been answered. Latency runs from the time at which a request was due, so a pause counts against every request that it delays.',
  },
  {
    id: 'fanout',
    title: 'Watch fan-out',
    about:
      'Every session watches the same znode. The time runs from sending one write until the last session is notified, and the benchmark checks that each one receives exactly one notification.',
  },
  {
    id: 'startup',
    title: 'Startup',
    about:
      'Startup runs from launching the process until the server has established its first session. Memory is measured at that moment.',
  },
  {
    id: 'restart',
    title: 'Restart after a crash',
    about:
      'Clients create the znodes, and then update some of them until the server has begun two more snapshots. The server is killed at that moment and started again on the same files. The benchmark checks that it has the last acknowledged writes.',
  },
  {
    id: 'memory',
    title: 'Memory',
    about:
      "The benchmark measures how much a fresh server grows as clients add sessions or watches. Resident memory includes garbage that the process has not returned to the operating system, so the chart also shows Apache's live heap after a garbage collection. Zoowalk's live heap was not measured.",
  },
  {
    id: 'lock',
    title: 'Locks',
    about: (
      <>
        This benchmark compares client libraries, all on a Zoowalk server: Zoowalk's{' '}
        <Link to="/chapters/21-distributed-lock">lock recipe</Link>, Apache Curator's for Java, and kazoo's for Python.
        The waiters queue behind one holder, and then each acquires and releases the lock in turn. Passing the lock to
        the next waiter is one handover.
      </>
    ),
  },
];

export default function Benchmarks({ data }: { readonly data: BenchmarksData }): ReactNode {
  const chartsIn = (id: SectionId): BenchmarksData['charts'] => data.charts.filter(({ section }) => section === id);
  const sections = SECTIONS.filter(({ id }) => chartsIn(id).length > 0);
  const links = [
    ...sections,
    { id: 'method', title: 'Method and limits' },
    { id: 'fact-coverage', title: 'Fact coverage' },
  ];
  return (
    <Layout
      title="Benchmarks and conformance"
      description="Performance compared with Apache ZooKeeper, and test coverage of its documented behavior"
    >
      <main className={`${reference.page} ${styles.page}`}>
        <h1>Benchmarks and conformance</h1>
        <p>
          This page compares Zoowalk with Apache ZooKeeper. {data.runDescription} The servers and their clients share
          one machine, so the results do not predict how they compare on many cores or across a network.
        </p>
        <nav aria-label="On this page" className={styles.contents}>
          {links.map(({ id, title }) => (
            <Link key={id} to={`#${id}`}>
              {title}
            </Link>
          ))}
        </nav>
        <Summary charts={data.charts} />
        <HowToRead />
        {sections.map(({ id, title, about }) => (
          <section key={id} aria-labelledby={id}>
            <Heading as="h2" id={id}>
              {title}
            </Heading>
            <p>{about}</p>
            {chartsIn(id).map((chart) => (
              <ChartCard key={chart.rows[0]?.id} chart={chart} />
            ))}
          </section>
        ))}
        <Method />
        <FactCoverage coverage={data.coverage} />
      </main>
    </Layout>
  );
}
