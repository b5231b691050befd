/** Draws a source file, with an anchor on each line and a link on each name that is defined elsewhere. */
import type { ReactNode } from 'react';
import FileLinks from './FileLinks';
import type { SourcePage } from './page-format';
import SourceCode from './SourceCode';
import styles from './viewer.module.css';

export default function SourceView({ path, text, links, related, apache }: SourcePage): ReactNode {
  return (
    <main className={styles.page}>
      <header className={styles.header}>
        <h1>
          <bdi>{path}</bdi>
        </h1>
        <FileLinks related={related} apache={apache} />
      </header>
      <SourceCode path={path} text={text} links={links}>
        {(draw, count) => Array.from({ length: count }, (_, index) => draw(index + 1, { id: `L${index + 1}` }))}
      </SourceCode>
    </main>
  );
}
