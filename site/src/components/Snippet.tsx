import Link from '@docusaurus/Link';
import CodeBlock from '@theme/CodeBlock';
import { type ReactNode, useState } from 'react';
import styles from './snippet.module.css';

interface Props {
  readonly 'data-code': string;
  /** The code with the lab gaps filled in, or empty if it has no gaps. */
  readonly 'data-answer': string;
  readonly 'data-symbol': string;
  readonly 'data-path': string;
  readonly 'data-href': string;
  readonly 'data-gaps': string;
}

/** A code excerpt with a link to its source. Lab solutions stay hidden until the reader asks for them. */
export default function Snippet(props: Props): ReactNode {
  const { 'data-code': code, 'data-symbol': symbol, 'data-path': path, 'data-href': href } = props;
  const { 'data-answer': answer, 'data-gaps': gaps } = props;
  const [isOpen, setOpen] = useState(false);
  const labs = [...new Set(gaps.split(' '))].join(' and ');
  return (
    <figure className={styles.snippet}>
      <CodeBlock language="ts">{isOpen ? answer : code}</CodeBlock>
      <figcaption>
        <Link to={href}>{path.replace(/^chapters\//, '')}</Link>
        <span className={styles.symbol}>{symbol}</span>
        {answer !== '' && (
          <button type="button" className={styles.answer} onClick={() => setOpen(!isOpen)}>
            {isOpen ? `Hide the solution to lab ${labs}` : 'Show the solution'}
          </button>
        )}
      </figcaption>
    </figure>
  );
}
