import clsx from 'clsx';
import type { ReactNode } from 'react';
import { unwrittenGaps } from '../../../labs/runner/grading/unwritten';
import { type GapInfo, stepNumberOf } from '../../../labs/runner/manifest';
import buttons from '../components/simulation/styles.module.css';
import styles from './lab.module.css';

interface Props {
  readonly gaps: readonly GapInfo[];
  readonly source: string;
  /** The gap that the last failure points to. */
  readonly suspect: string | null;
  readonly shownHints: Readonly<Record<string, number>>;
  readonly onHint: (gap: string, count: number) => void;
  readonly onShowLine: (line: number) => void;
}

/** Lists the gaps, leads to each that the file marks, and reveals its hints one at a time. */
export default function Gaps({ gaps, source, suspect, shownHints, onHint, onShowLine }: Props): ReactNode {
  const unwritten = unwrittenGaps(source);
  return (
    <>
      <h2>Gaps and hints</h2>
      <ul className={styles.gaps}>
        {gaps.map(({ id, title, hints, slowBody }) => {
          const shownCount = Math.min(shownHints[id] ?? 0, hints.length);
          const step = stepNumberOf(id);
          return (
            <li key={id} className={clsx(id === suspect && styles.suspect)} data-gap={id}>
              <div>
                {slowBody === undefined && step === null ? (
                  <button type="button" className="link-button" onClick={() => onShowLine(lineOfGap(source, id))}>
                    {id} {title}
                  </button>
                ) : (
                  <span>
                    {step === null ? id : `Step ${step}:`} {title}
                  </span>
                )}
                <span className={styles.note}>{unwritten.includes(id) && 'not written yet'}</span>
                <button
                  type="button"
                  className={buttons.button}
                  aria-disabled={shownCount === hints.length}
                  onClick={() => onHint(id, Math.min(shownCount + 1, hints.length))}
                >
                  {shownCount === hints.length ? 'No more hints' : `Hint ${shownCount + 1} of ${hints.length}`}
                </button>
              </div>
              <ol aria-live="polite">
                {hints.slice(0, shownCount).map((hint) => (
                  <li key={hint}>{withInlineCode(hint)}</li>
                ))}
              </ol>
            </li>
          );
        })}
      </ul>
    </>
  );
}

/** The line that still throws, or else the gap's tag. */
function lineOfGap(source: string, id: string): number {
  const lines = source.split('\n');
  const find = (text: string): number => lines.findIndex((line) => line.includes(text)) + 1;
  return find(`lab ${id} is not written yet`) || find(`@lab ${id}`) || find(id);
}

const withInlineCode = (text: string): ReactNode[] =>
  // biome-ignore lint/suspicious/noArrayIndexKey: the parts of a hint never change
  text.split('`').map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>));
