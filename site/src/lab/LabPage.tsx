import BrowserOnly from '@docusaurus/BrowserOnly';
import Head from '@docusaurus/Head';
import Link from '@docusaurus/Link';
import Layout from '@theme/Layout';
import { lazy, type ReactNode, Suspense } from 'react';
import { hasSlowStarter } from '../../../labs/runner/manifest';
import type { LabData } from '../../plugins/lab-editor';
import HideAnswers from '../components/HideAnswers';
import NextStep from '../routes/NextStep';
import { labStep } from '../routes/steps';
import styles from './lab.module.css';

const Workbench = lazy(() => import('./Workbench'));

/** The page on which a reader does a lab without installing anything. */
export default function LabPage({ data }: { readonly data: LabData }): ReactNode {
  const { manifest, folder } = data;
  const title = `Lab ${folder.slice(0, 2)}: ${manifest.title}`;
  return (
    <Layout title={`${title} (editor)`} description={manifest.goal}>
      <Head>
        {/* A search should find the lab's task instead. */}
        <meta name="robots" content="noindex" />
      </Head>
      <main className={styles.page}>
        <header className={styles.header}>
          <h1>{title}</h1>
          <HideAnswers />
        </header>
        {!manifest.steps && <Instructions data={data} />}
        <BrowserOnly fallback={<p className={styles.placeholder}>The editor requires JavaScript.</p>}>
          {() => (
            <Suspense fallback={<p className={styles.placeholder}>The editor is loading …</p>}>
              <Workbench key={folder} lab={data} />
            </Suspense>
          )}
        </BrowserOnly>
        <NextStep stepId={labStep(folder)} />
      </main>
    </Layout>
  );
}

function Instructions({ data: { manifest, taskHref, chapterHref } }: { readonly data: LabData }): ReactNode {
  return (
    <p>
      Read <Link to={taskHref}>the task</Link> first, and consult <Link to={chapterHref}>the chapter</Link> as needed.{' '}
      {hasSlowStarter(manifest) ? (
        'The file is correct, but slow. Run the checks, find the bottleneck in the timeline, and remove it.'
      ) : (
        <>
          Then replace each <code>throw</code> that says "not written yet" with your code. The comment above it is its
          contract.
        </>
      )}
    </p>
  );
}
