import { abbreviateProtectedNames } from '@chapters/simulator/player/short-names.js';
import type { ReactNode } from 'react';
import styles from './styles.module.css';

interface Props {
  /** Undefined: nothing has happened yet. */
  readonly entry:
    | { readonly text: string; readonly from: string; readonly to: string }
    | { readonly text: string; readonly kind: string; readonly machine: string }
    | undefined;
}

/** What was said or done in an ensemble, in all its numbers. */
export default function EventSummary({ entry }: Props): ReactNode {
  if (entry === undefined)
    return <p className={styles.nothing}>Nothing has happened yet. Step forward, or press play.</p>;
  const isMessage = 'from' in entry;
  const endpoints = isMessage ? `${serverName(entry.from)} → ${serverName(entry.to)}` : serverName(entry.machine);
  return (
    <p className={styles.what} aria-live="polite">
      <b>{endpoints}</b>{' '}
      {!isMessage && entry.kind === 'crash'
        ? 'killed: only what is on its disk is left'
        : abbreviateProtectedNames(entry.text)}
    </p>
  );
}

/** Where there are servers only they go by their numbers. */
const serverName = (machine: string): string => machine.replace(/^zk/, 'server ');
