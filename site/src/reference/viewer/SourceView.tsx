/** Draws a source file, with an anchor on each line and a link on each name that is defined elsewhere. */
import { type ReactNode, useState } from 'react';
import { flushSync } from 'react-dom';
import { useAnswersHidden } from '../../components/HideAnswers';
import { highlightAnchor } from '../../highlight-anchor';
import FileLinks from './FileLinks';
import type { SourcePage } from './page-format';
import SourceCode from './SourceCode';
import styles from './viewer.module.css';

export default function SourceView({ path, text, links, related, apache, answerTo }: SourcePage): ReactNode {
  const [areAnswersHidden] = useAnswersHidden();
  const [isRevealed, setRevealed] = useState(false);
  // The comments explain the answer too, so the whole file is hidden.
  const isHidden = answerTo !== null && areAnswersHidden && !isRevealed;
  const reveal = (): void => {
    flushSync(() => setRevealed(true));
    highlightAnchor(location.hash)?.scrollIntoView();
  };
  return (
    <main className={styles.page}>
      <header className={styles.header}>
        <h1>
          <bdi>{path}</bdi>
        </h1>
        <FileLinks related={related} apache={apache} />
      </header>
      {isHidden ? (
        <p className={styles.hidden}>
          You write this file in lab {answerTo}, so it is hidden with the other answers.{' '}
          <button type="button" className="link-button" onClick={reveal}>
            Show the answer
          </button>
        </p>
      ) : (
        <SourceCode path={path} text={text} links={links}>
          {(draw, count) => Array.from({ length: count }, (_, index) => draw(index + 1, { id: `L${index + 1}` }))}
        </SourceCode>
      )}
    </main>
  );
}
