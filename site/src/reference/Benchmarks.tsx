import Link from '@docusaurus/Link';
import Layout from '@theme/Layout';
import type { CSSProperties, ReactNode } from 'react';
import type { LockResult } from '../../../bench/results';
import type { ProofsData, ResultRow } from '../../plugins/reference-pages';
import Table from '../components/Table';
import styles from './reference.module.css';

export default function Benchmarks({ data }: { readonly data: ProofsData }): ReactNode {
  return (
    <Layout
      title="Benchmarks and conformance"
      description="Performance compared with Apache ZooKeeper, and test coverage of its documented behavior"
    >
      <main className={styles.page}>
        <h1>Benchmarks and conformance</h1>
        <p>
          Zoowalk's performance compared with Apache ZooKeeper on the same machine, and how many of the documented facts
          the tests verify.
        </p>
        <h2>Performance</h2>
        <Speed results={data.results} />
        <h2>Fact coverage</h2>
        <Coverage coverage={data.coverage} />
      </main>
    </Layout>
  );
}

function Speed({ results }: { readonly results: ProofsData['results'] }): ReactNode {
  if (results.length === 0) {
    return (
      <p>
        This checkout has no saved results. <code>npm run bench get set create startup -- --vs apache --save</code> runs
        for about ten minutes and saves results for this page.
      </p>
    );
  }
  return results.map(({ startedAt, machine, rounds, rows, lock }) => (
    <section key={startedAt}>
      <h3>{startedAt.slice(0, 10)}</h3>
      <p>
        {machine.cpu}, {machine.cores} cores, Node {machine.node}
        {machine.apacheVersion !== null && `, Apache ZooKeeper ${machine.apacheVersion} on Java ${machine.java}`};{' '}
        {machine.fsyncsPerSecond.toFixed(0)} fsyncs per second.
        {rounds > 1 && ` Medians of ${rounds} rounds. Ratios are computed per round, with the range in parentheses.`}
      </p>
      {rows.length > 0 && <Loads rows={rows} />}
      {lock.length > 0 && <Lock results={lock} />}
    </section>
  ));
}

function Loads({ rows }: { readonly rows: readonly ResultRow[] }): ReactNode {
  return (
    <Table>
      <thead>
        <tr>
          <th>Workload</th>
          <th className={styles.number}>Zoowalk</th>
          <th className={styles.number}>Apache</th>
          <th className={styles.number}>Zoowalk / Apache</th>
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={row.name}>
            <td>
              {row.name}
              {row.unit !== 'ops/s' && ' (lower is better)'}
            </td>
            <td className={styles.number}>{formatValue(row.ours, row.unit)}</td>
            <td className={styles.number}>{row.apache === null ? '–' : formatValue(row.apache, row.unit)}</td>
            <td className={styles.number}>{formatRatio(row)}</td>
          </tr>
        ))}
      </tbody>
    </Table>
  );
}

/** Compares several clients' lock recipes against the same server. */
function Lock({ results }: { readonly results: readonly LockResult[] }): ReactNode {
  const count = results[0]?.count.toLocaleString('en');
  return (
    <Table>
      <thead>
        <tr>
          <th>{count} contenders for one lock</th>
          <th className={styles.number}>Total time</th>
          <th className={styles.number}>Requests per handover</th>
          <th className={styles.number}>Watch events per handover</th>
        </tr>
      </thead>
      <tbody>
        {results.map(({ client, seconds, requestsPerHandover, eventsPerHandover }) => (
          <tr key={client}>
            <td>{client}</td>
            <td className={styles.number}>{seconds.toFixed(2)} s</td>
            <td className={styles.number}>{requestsPerHandover.toFixed(1)}</td>
            <td className={styles.number}>{eventsPerHandover.toFixed(1)}</td>
          </tr>
        ))}
      </tbody>
    </Table>
  );
}

const formatValue = (value: number, unit: string): string => `${Math.round(value).toLocaleString('en')} ${unit}`;

function formatRatio({ ratio }: ResultRow): string {
  if (ratio === null) return '–';
  return `${ratio.median.toFixed(2)} (${ratio.least.toFixed(2)} to ${ratio.most.toFixed(2)})`;
}

function Coverage({ coverage }: { readonly coverage: ProofsData['coverage'] }): ReactNode {
  if (coverage === null) {
    return (
      <p>
        The tests have not been run in this checkout. <code>npm test</code> records which facts they prove.
      </p>
    );
  }
  const sum = (of: (row: NonNullable<ProofsData['coverage']>[number]) => number): number =>
    coverage.reduce((total, row) => total + of(row), 0);
  return (
    <>
      <p>
        A fact counts as proved if a test that cites it passed in the last run. Conformance tests run against both
        Zoowalk and Apache ZooKeeper.
      </p>
      <Table>
        <thead>
          <tr>
            <th>Chapter</th>
            <th className={styles.number}>Facts</th>
            <th>Proved for Zoowalk</th>
            <th className={styles.number}>Proved for Apache</th>
          </tr>
        </thead>
        <tbody>
          {coverage.map(({ chapter, href, rows, provedHere, provedAgainstApache }) => (
            <tr key={chapter}>
              <td>
                <Link to={href}>{chapter}</Link>
              </td>
              <td className={styles.number}>{rows}</td>
              <td>
                <Bar fraction={provedHere / rows} />
                {provedHere}
              </td>
              <td className={styles.number}>{provedAgainstApache}</td>
            </tr>
          ))}
          <tr>
            <th scope="row">Total</th>
            <td className={styles.number}>{sum(({ rows }) => rows)}</td>
            <td>
              <Bar fraction={sum(({ provedHere }) => provedHere) / sum(({ rows }) => rows)} />
              {sum(({ provedHere }) => provedHere)}
            </td>
            <td className={styles.number}>{sum(({ provedAgainstApache }) => provedAgainstApache)}</td>
          </tr>
        </tbody>
      </Table>
    </>
  );
}

const Bar = ({ fraction }: { readonly fraction: number }): ReactNode => (
  <span className={styles.bar} style={{ '--part': `${(fraction * 100).toFixed(1)}%` } as CSSProperties} />
);
