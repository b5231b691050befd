/** The route of every page below /source/ and /api/. It downloads the page's data and draws it. */
import { useLocation } from '@docusaurus/router';
import useBaseUrl from '@docusaurus/useBaseUrl';
import Layout from '@theme/Layout';
import NotFoundContent from '@theme/NotFound/Content';
import { type ReactNode, useLayoutEffect } from 'react';
import { highlightAnchor } from '../../highlight-anchor';
import { type Status, useData } from '../../use-data';
import ApiView from './ApiView';
import { dataNameOf, type ReferencePage } from './page-format';
import SourceView from './SourceView';
import styles from './viewer.module.css';

export default function Viewer(): ReactNode {
  const name = dataNameOf(useLocation().pathname.slice(useBaseUrl('/').length));
  const page = useData<ReferencePage>(name);
  if (typeof page === 'string')
    return (
      <Layout title={page === 'missing' ? 'Page Not Found' : undefined}>
        {page === 'missing' ? <NotFoundContent /> : <Notice status={page} />}
      </Layout>
    );
  return (
    <Layout title={page.kind === 'api' ? page.title : page.path}>
      {page.kind === 'api' ? <ApiView {...page} /> : <SourceView key={name} {...page} />}
    </Layout>
  );
}

function Notice({ status }: { readonly status: Exclude<Status, 'missing'> }): ReactNode {
  // The page that replaces this notice has missed the navigation to its fragment.
  useLayoutEffect(() => () => queueMicrotask(() => highlightAnchor(location.hash)?.scrollIntoView()), []);
  return (
    <main className={styles.page}>
      <p role="status">
        {status === 'pending'
          ? 'The source and API pages are still being built. This one appears here when they are ready.'
          : 'The page did not load. Check your connection, and reload it.'}
      </p>
    </main>
  );
}
