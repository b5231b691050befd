import Link from '@docusaurus/Link';
import type { PropSidebarItemLink } from '@docusaurus/plugin-content-docs';
import { useCurrentSidebarCategory, useDoc } from '@docusaurus/plugin-content-docs/client';
import type { ReactNode } from 'react';
import styles from './evening.module.css';
import { EVENING_PRINT_URL, EVENING_TITLE } from './steps';

/** Says how far the reader has come in the evening, with a link to each of its pages. */
export default function EveningProgress(): ReactNode {
  const pages = useCurrentSidebarCategory().items as PropSidebarItemLink[];
  const { id } = useDoc().metadata;
  const current = pages.findIndex(({ docId }) => docId === id);
  return (
    <nav className={styles.progress} aria-label="Pages of the evening">
      <p className="eyebrow">
        {EVENING_TITLE} · {current + 1} of {pages.length}
      </p>
      <div className={styles.marks}>
        {pages.map(({ href, label }, index) => (
          <Link key={href} to={href} title={label} aria-current={index === current ? 'page' : undefined} />
        ))}
      </div>
      <Link to={EVENING_PRINT_URL}>Print all</Link>
    </nav>
  );
}
