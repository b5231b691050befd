import Link from '@docusaurus/Link';
import type { PropSidebarItemLink } from '@docusaurus/plugin-content-docs';
import { useCurrentSidebarCategory, useDoc } from '@docusaurus/plugin-content-docs/client';
import { useStorageSlot } from '@docusaurus/theme-common';
import { type ReactNode, useEffect } from 'react';
import styles from './evening.module.css';
import { EVENING, EVENING_PRINT_URL, EVENING_TITLE } from './steps';
import { EVENING_PLACE_KEY, useProgress } from './use-progress';

/** Says how far the reader has come in the evening, with a link to each of its pages. */
export default function EveningProgress(): ReactNode {
  const pages = useCurrentSidebarCategory().items as PropSidebarItemLink[];
  const { id, slug } = useDoc().metadata;
  const current = pages.findIndex(({ docId }) => docId === id);
  const { href: placeHref } = useProgress().step(EVENING);
  const [, place] = useStorageSlot(EVENING_PLACE_KEY);
  // A reader who returns often comes through the first page, so that one leaves the place as it is.
  useEffect(() => {
    if (current > 0) place.set(slug);
  }, [current, place, slug]);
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
      {current === 0 && placeHref !== slug && <Link to={placeHref}>Continue where you stopped</Link>}
      <Link to={EVENING_PRINT_URL}>Print all</Link>
    </nav>
  );
}
