import Link from '@docusaurus/Link';
import { PageMetadata } from '@docusaurus/theme-common';
import Layout from '@theme/Layout';
import PaginatorNavLink from '@theme/PaginatorNavLink';
import type { ReactNode } from 'react';
import type { StoryPageData } from '../../plugins/story-pages';
import BookSimulation from '../components/simulation/BookSimulation';
import { previewOf } from '../preview-image';
import { EVENING_TITLE, EVENING_URL } from '../routes/steps';
import styles from './stories.module.css';

export default function StoryPage({ data }: { readonly data: StoryPageData }): ReactNode {
  const { story, flag, seed, previous, next } = data;
  const { scenario, title, description, chapter } = story;
  return (
    <Layout title={title} description={description}>
      <PageMetadata image={previewOf(story.href)} />
      <main className={styles.story}>
        <h1>{title}</h1>
        <BookSimulation scenario={scenario} seed={seed} {...(flag && { [flag]: true })} />
        <p>
          <Link to={chapter.href}>
            Chapter {chapter.number}, {chapter.label}
          </Link>
          , explains this story and the code behind it. <Link to="/famous-bugs">Famous bugs</Link> has more stories,
          from Apache ZooKeeper's own history.
        </p>
        <nav className="pagination-nav" aria-label="Stories">
          {previous && <PaginatorNavLink permalink={previous.href} title={previous.title} subLabel="Previous story" />}
          {next ? (
            <PaginatorNavLink permalink={next.href} title={next.title} subLabel="Next story" isNext />
          ) : (
            <PaginatorNavLink permalink={EVENING_URL} title={EVENING_TITLE} subLabel="The book" isNext />
          )}
        </nav>
      </main>
    </Layout>
  );
}
