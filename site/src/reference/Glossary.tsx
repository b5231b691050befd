import Link from '@docusaurus/Link';
import useBrokenLinks from '@docusaurus/useBrokenLinks';
import Layout from '@theme/Layout';
import type { ReactNode } from 'react';
import type { GlossaryRow } from '../../plugins/reference-pages';
import styles from './reference.module.css';

export default function Glossary({ data }: { readonly data: readonly GlossaryRow[] }): ReactNode {
  const { collectAnchor } = useBrokenLinks();
  for (const { id } of data) collectAnchor(id);
  return (
    <Layout title="Glossary" description="Short definitions of the terms used in the book">
      <main className={styles.page}>
        <h1>Glossary</h1>
        <p>The terms used in the book. The first use of a term on a page has a dotted underline.</p>
        <dl className={styles.terms}>
          {data.map(({ id, term, meaning, chapter }) => (
            <div key={id} id={id}>
              <dt>{term}</dt>
              <dd>
                {meaning} <Link to={chapter.href}>{chapter.label}</Link>
              </dd>
            </div>
          ))}
        </dl>
      </main>
    </Layout>
  );
}
