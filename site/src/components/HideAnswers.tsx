/** The site-wide switch that replaces the lab answers in listings with the starter's gaps. */
import { createContext, type ReactNode, useContext } from 'react';
import { HIDE_ANSWERS_KEY } from '../hide-answers';
import { useStoredText } from '../use-stored-text';
import styles from './snippet.module.css';

/** True where the reader is doing a lab, whatever the switch says. */
export const AlwaysHideAnswers = createContext(false);

export function useAnswersHidden(): readonly [isHidden: boolean, setHidden: (isHidden: boolean) => void] {
  const [value, store] = useStoredText(HIDE_ANSWERS_KEY);
  return [useContext(AlwaysHideAnswers) || value !== null, (isHidden) => store(() => (isHidden ? 'true' : null))];
}

export default function HideAnswers(): ReactNode {
  const [isHidden, setHidden] = useAnswersHidden();
  return (
    <label className={styles.hideAnswers}>
      <input type="checkbox" checked={isHidden} onChange={(event) => setHidden(event.target.checked)} />I am doing the
      labs: hide the answers
    </label>
  );
}
