import { useLocation } from '@docusaurus/router';
import { type FormEvent, type ReactNode, useEffect, useId, useRef, useState } from 'react';
import styles from './predict.module.css';

interface Props {
  readonly question: ReactNode;
  /** Multiple-choice options. Without them, the reader types an answer. */
  readonly options?: readonly string[];
  /** The index of the correct option, or the answer as text. */
  readonly answer: number | string;
  /** The explanation, which may contain a Simulation. */
  readonly children?: ReactNode;
}

/**
 * A prediction question. The reader commits to an answer before seeing the explanation. That is always in the HTML, where
 * the search index, the browser's Find command and readers without JavaScript can reach it.
 */
export default function Predict({ question, options, answer, children }: Props): ReactNode {
  const [choice, setChoice] = useState<number | null>(null);
  const [freeText, setFreeText] = useState('');
  const [isAnswered, setAnswered] = useState(false);
  const id = useId();
  const explanation = useRef<HTMLDetailsElement>(null);
  const { search } = useLocation();
  useEffect(() => {
    if (containsSearchTerms(explanation.current?.textContent ?? '', search)) setAnswered(true);
  }, [search]);
  const correctIndex = typeof answer === 'number' ? answer : (options?.indexOf(answer) ?? -1);
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    setAnswered(true);
    // The control that has the focus is about to be removed or disabled.
    explanation.current?.querySelector('summary')?.focus();
  };
  const verdict = formatVerdict();

  function formatVerdict(): string {
    if (options === undefined) return `Answer: ${answer}`;
    if (choice === null || !isAnswered) return `Answer: ${options[correctIndex] ?? answer}`;
    return choice === correctIndex ? 'Correct.' : `Incorrect. Answer: ${options[correctIndex] ?? answer}`;
  }

  return (
    <section className={styles.predict} aria-labelledby={`${id}q`} data-predict>
      <form onSubmit={submit}>
        <p className={styles.label}>Predict first</p>
        <p className={styles.question} id={`${id}q`}>
          {question}
        </p>
        {options === undefined ? (
          <div className={styles.free}>
            <label htmlFor={`${id}words`}>Your answer</label>
            <input
              id={`${id}words`}
              value={freeText}
              disabled={isAnswered}
              autoComplete="off"
              onChange={(event) => setFreeText(event.target.value)}
            />
          </div>
        ) : (
          <fieldset className={styles.options} disabled={isAnswered}>
            <legend className={styles.hidden}>Your answer</legend>
            {options.map((option, index) => (
              <label key={option} data-state={isAnswered ? stateOf(index) : undefined}>
                <input type="radio" name={id} checked={choice === index} onChange={() => setChoice(index)} />
                <span>{option}</span>
                {isAnswered && index === correctIndex && <b>correct</b>}
                {isAnswered && index !== correctIndex && index === choice && <b>your answer</b>}
              </label>
            ))}
          </fieldset>
        )}
        {!isAnswered && (
          <div className={styles.actions}>
            <button type="submit" disabled={options === undefined ? freeText.trim() === '' : choice === null}>
              Show what happens
            </button>
          </div>
        )}
      </form>
      <details ref={explanation} className={styles.answer} open={isAnswered} onToggle={() => setAnswered(true)}>
        <summary>{isAnswered ? 'Explanation' : 'Skip the question and show the answer'}</summary>
        <p className={styles.verdict} data-verdict aria-live="polite">
          {verdict}
        </p>
        {children}
      </details>
    </section>
  );

  function stateOf(index: number): string | undefined {
    if (index === correctIndex) return 'right';
    return index === choice ? 'wrong' : undefined;
  }
}

/** A search result links to its page with one `_highlight` parameter for each term. */
function containsSearchTerms(text: string, query: string): boolean {
  const terms = new URLSearchParams(query).getAll('_highlight');
  return terms.length > 0 && terms.every((term) => text.toLowerCase().includes(term.toLowerCase()));
}
