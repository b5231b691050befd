import Head from '@docusaurus/Head';
import Layout from '@theme/Layout';
import MDXContent from '@theme/MDXContent';
import type { ComponentType, ReactNode } from 'react';
import styles from './evening.module.css';
import { EVENING_TITLE } from './steps';

interface Props {
  readonly pages: readonly { readonly Page: ComponentType }[];
}

/** All pages of the evening on one, for printing. */
export default function WholeEvening({ pages }: Props): ReactNode {
  return (
    <Layout title={EVENING_TITLE}>
      <Head>
        <meta name="robots" content="noindex" />
      </Head>
      <main className={`theme-doc-markdown markdown ${styles.whole}`}>
        <p className="eyebrow">{EVENING_TITLE}</p>
        <MDXContent>
          {pages.map(({ Page }, index) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: the pages are never reordered
            <Page key={index} />
          ))}
        </MDXContent>
      </main>
    </Layout>
  );
}
