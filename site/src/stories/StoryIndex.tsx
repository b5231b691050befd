import Link from '@docusaurus/Link';
import Layout from '@theme/Layout';
import type { ReactNode } from 'react';
import type { StoryCard } from '../../plugins/story-pages';
import StoryCards from './StoryCards';
import styles from './stories.module.css';

export default function StoryIndex({ data }: { readonly data: readonly StoryCard[] }): ReactNode {
  return (
    <Layout title="Stories" description="How ZooKeeper works and fails, in short stories that run in your browser">
      <main className={styles.index}>
        <h1>Stories</h1>
        <p>
          Each story answers one question in about ten steps. It is told from a run of the book's code in your browser,
          so you can inject a fault at any step and see how the ending changes.{' '}
          <Link to="/famous-bugs">Famous bugs</Link> has more, from Apache ZooKeeper's own history.
        </p>
        <StoryCards stories={data} heading="h2" />
      </main>
    </Layout>
  );
}
