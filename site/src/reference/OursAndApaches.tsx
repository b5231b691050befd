import Link from '@docusaurus/Link';
import Layout from '@theme/Layout';
import { type ReactNode, useState } from 'react';
import type { CounterpartRow } from '../../plugins/code-map';
import { ApacheName } from '../components/apache';
import Table from '../components/Table';
import styles from './reference.module.css';

export default function OursAndApaches({ data }: { readonly data: readonly CounterpartRow[] }): ReactNode {
  const [filter, setFilter] = useState('');
  const query = filter.trim().toLowerCase();
  const rows = data.filter(({ apache, ours }) => `${apache} ${ours}`.toLowerCase().includes(query));
  return (
    <Layout title="Apache class map" description="Maps Apache ZooKeeper's classes to their counterparts in Zoowalk">
      <main className={styles.page}>
        <h1>Apache class map</h1>
        <p>
          The names on the left are Apache ZooKeeper's, relative to <code>org.apache.zookeeper</code>. The table is
          generated from the <code>@apache</code> tags in the code. Untagged code has no counterpart. Each name opens
          its code.
        </p>
        <label className={styles.filter}>
          Filter by name
          <input value={filter} onChange={(event) => setFilter(event.target.value)} type="search" />
        </label>
        <Table>
          <thead>
            <tr>
              <th>Apache ZooKeeper</th>
              <th>Zoowalk</th>
              <th>Chapter</th>
            </tr>
          </thead>
          <tbody>
            {rows.map(({ apache, ours, href, folder, chapterHref }) => (
              <tr key={`${apache} ${folder} ${ours}`}>
                <td>
                  <ApacheName name={apache} />
                </td>
                <td>
                  <Link to={href}>
                    <code>{ours}</code>
                  </Link>
                </td>
                <td>{chapterHref === null ? folder : <Link to={chapterHref}>{folder}</Link>}</td>
              </tr>
            ))}
          </tbody>
        </Table>
        {rows.length === 0 && <p>{`No names match “${filter}”.`}</p>}
      </main>
    </Layout>
  );
}
