import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import styles from './chapter-tabs.module.css';

export interface ChapterTab {
  readonly label: string;
  readonly url: string;
  readonly isCurrent: boolean;
}

export default function ChapterTabs({ 'data-tabs': json }: { readonly 'data-tabs': string }): ReactNode {
  return (
    <nav className={styles.tabs} aria-label="Pages of this chapter">
      {(JSON.parse(json) as ChapterTab[]).map(({ label, url, isCurrent }) => (
        <Link key={url} to={url} aria-current={isCurrent ? 'page' : undefined}>
          {label}
        </Link>
      ))}
    </nav>
  );
}
