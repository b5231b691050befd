/** Shows how many of each chapter's facts have a test. */
import Link from '@docusaurus/Link';
import Heading from '@theme/Heading';
import type { CSSProperties, ReactNode } from 'react';
import type { TestedFacts } from '../../../plugins/tested-facts';
import Table from '../../components/Table';
import reference from '../reference.module.css';
import styles from './benchmarks.module.css';

type Counts = Omit<TestedFacts, 'chapter' | 'href'>;

export default function FactCoverage({ coverage }: { readonly coverage: readonly TestedFacts[] }): ReactNode {
  const sum = (column: keyof Counts): number => coverage.reduce((total, row) => total + row[column], 0);
  const total = { facts: sum('facts'), tested: sum('tested'), excluded: sum('excluded'), untested: sum('untested') };
  return (
    <section aria-labelledby="fact-coverage">
      <Heading as="h2" id="fact-coverage">
        Fact coverage
      </Heading>
      <p>
        Each chapter lists facts about Apache ZooKeeper's behavior, and a test cites the facts that it verifies. A fact
        is excluded if its chapter gives a reason for not testing it, such as a feature that Zoowalk does not implement.
      </p>
      <p>
        The table is counted from the tests' source code, so a fact has a test if a test cites it, whether or not that
        test passes. After <code>npm run test:exhaustive</code>, <code>npm run facts</code> counts the facts that
        passing tests proved, both for Zoowalk and for Apache's server.
      </p>
      <Table className={styles.coverage}>
        <thead>
          <tr>
            <th>Chapter</th>
            {['Facts', 'With a test', 'Excluded', 'No test'].map((title) => (
              <th key={title} className={reference.number}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {coverage.map((row) => (
            <Row key={row.href} title={<Link to={row.href}>{row.chapter}</Link>} counts={row} />
          ))}
        </tbody>
        <tfoot>
          <Row title="Total" counts={total} />
        </tfoot>
      </Table>
    </section>
  );
}

function Row({ title, counts }: { readonly title: ReactNode; readonly counts: Counts }): ReactNode {
  const { facts, tested, excluded, untested } = counts;
  const share = { '--part': `${((100 * tested) / facts).toFixed(1)}%` } as CSSProperties;
  return (
    <tr>
      <th scope="row">{title}</th>
      <td className={reference.number}>{facts}</td>
      <td className={reference.number}>
        {tested}
        <span className={styles.share} style={share} />
      </td>
      <td className={reference.number}>{excluded}</td>
      <td className={reference.number}>{untested}</td>
    </tr>
  );
}
