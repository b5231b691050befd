import type { ReactNode } from 'react';
import styles from './styles.module.css';

/** As high as the panel that replaces it, so that the page does not move. */
export default function Placeholder({ text = 'The simulator is starting …' }: { readonly text?: string }): ReactNode {
  return <p className={styles.loading}>{text}</p>;
}
