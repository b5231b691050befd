import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import type { StoryCard } from '../../plugins/story-pages';
import styles from './stories.module.css';

interface Props {
  readonly stories: readonly StoryCard[];
  /** The element of each card's title. */
  readonly heading: 'h2' | 'h3';
}

export default function StoryCards({ stories, heading: Title }: Props): ReactNode {
  return (
    <ol className={styles.cards}>
      {stories.map(({ href, title, description, chapter }) => (
        <li key={href}>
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
