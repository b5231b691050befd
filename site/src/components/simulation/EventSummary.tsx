import { abbreviateProtectedNames } from '@chapters/simulator/player/short-names.js';
import type { ReactNode } from 'react';
import styles from './styles.module.css';

interface Props {
  /** Undefined before the first event. */
  readonly entry:
    | { readonly text: string; readonly from: string; readonly to: string }
    | { readonly text: string; readonly kind: string; readonly machine: string }
    | undefined;
}

/** Shows the full text of one message or event in an ensemble. */
export default function EventSummary({ entry }: Props): ReactNode {
  if (entry === undefined) return <p className={styles.nothing}>No events yet. Step forward or press Play.</p>;
  const isMessage = 'from' in entry;
  const endpoints = isMessage ? `${serverName(entry.from)} → ${serverName(entry.to)}` : serverName(entry.machine);
  return (
    <p className={styles.what} aria-live="polite">
      <b>{endpoints}</b>{' '}
      {!isMessage && entry.kind === 'crash'
        ? 'killed: only the data on disk survives'
        : abbreviateProtectedNames(entry.text)}
    </p>
  );
}

/** Election scenarios have only servers, so they are labeled by ID. */
const serverName = (machine: string): string => machine.replace(/^zk/, 'server ');
