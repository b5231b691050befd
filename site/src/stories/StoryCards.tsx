import BrowserOnly from '@docusaurus/BrowserOnly';
import Link from '@docusaurus/Link';
import { type ReactNode, Suspense } from 'react';
import type { StoryCard } from '../../plugins/story-pages';
import { STORY_SEED } from '../../stories';
import Picture from '../components/simulation/story/Picture';
import type { PrintedStoryProps } from '../components/simulation/story/PrintedStory';
import { storyFileOf } from '../components/simulation/story/story-file';
import { useData } from '../use-data';
import styles from './stories.module.css';

interface Props {
  readonly stories: readonly StoryCard[];
  /** The element of each card's title. */
  readonly heading: 'h2' | 'h3';
}

export default function StoryCards({ stories, heading: Title }: Props): ReactNode {
  return (
    <ol className={styles.cards}>
      {stories.map(({ href, scenario, cover, title, description, chapter }) => (
        <li key={href}>
          <div className={styles.cover} aria-hidden="true">
            <Suspense>
              <BrowserOnly>{() => <Cover scenario={scenario} cover={cover} />}</BrowserOnly>
            </Suspense>
          </div>
          <Title>
            <Link to={href}>{title}</Link>
          </Title>
          <p>{description}</p>
          <small>
            Chapter {chapter.number} · {chapter.label}
          </small>
        </li>
      ))}
    </ol>
  );
}

/** It draws from the download for printing, so the page needs no simulator. */
function Cover({ scenario, cover }: Pick<StoryCard, 'scenario' | 'cover'>): ReactNode {
  const story = useData<PrintedStoryProps>(storyFileOf({ scenario, seed: STORY_SEED }));
  return typeof story === 'string' ? null : <Picture steps={story.steps} index={cover} isStill />;
}
