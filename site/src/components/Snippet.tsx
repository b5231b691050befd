import Link from '@docusaurus/Link';
import CodeBlock from '@theme/CodeBlock';
import { type ReactNode, useState } from 'react';
import { useAnswersHidden } from './HideAnswers';
import styles from './snippet.module.css';

interface Props {
  readonly 'data-code': string;
  /** The code with its lab gaps left empty, or an empty string if it has no gaps. */
  readonly 'data-starter': string;
  readonly 'data-symbol': string;
  readonly 'data-path': string;
  readonly 'data-href': string;
  readonly 'data-gaps': string;
}

/** A code excerpt with a link to its source. A reader who hides the lab answers can still reveal them one at a time. */
export default function Snippet(props: Props): ReactNode {
  const { 'data-code': code, 'data-symbol': symbol, 'data-path': path, 'data-href': href } = props;
  const { 'data-starter': starter, 'data-gaps': gaps } = props;
  const [areAnswersHidden] = useAnswersHidden();
  const [isRevealed, setRevealed] = useState(false);
  const hasGaps = starter !== '';
  const isStarter = hasGaps && areAnswersHidden && !isRevealed;
  const labs = [...new Set(gaps.split(' '))].join(' and ');
  return (
    <figure className={styles.snippet} data-lab-answer={hasGaps || undefined}>
      <CodeBlock language="ts">{isStarter ? starter : code}</CodeBlock>
      <figcaption>
        <Link to={href}>{path.replace(/^chapters\//, '')}</Link>
        <span className={styles.symbol}>{symbol}</span>
        {hasGaps && !areAnswersHidden && <span className={styles.lab}>Answer to lab {labs}</span>}
        {hasGaps && areAnswersHidden && (
          <button type="button" className={styles.answer} onClick={() => setRevealed(!isRevealed)}>
            {`${isRevealed ? 'Hide' : 'Show'} the answer to lab ${labs}`}
          </button>
        )}
      </figcaption>
    </figure>
  );
}
