import type { Card } from '@simulator/player/story/story.js';
import clsx from 'clsx';
import type { CSSProperties, ReactNode } from 'react';
import styles from './picture.module.css';

interface Props {
  readonly card: Card;
  /** The same machine at the previous step. What differs from it is highlighted. */
  readonly previous: Card | undefined;
  readonly isInFocus: boolean;
  readonly statusLines: number;
  readonly style: CSSProperties;
}

/** A shape for each state, so that none depends on color. */
const ICONS: Readonly<Record<Card['state'], string | null>> = {
  leader: 'M1.5 10V3.5L4 6.5L6 2L8 6.5L10.5 3.5V10Z',
  normal: null,
  waiting: 'M3 1.5H9L3 10.5H9Z',
  succeeded: 'M1.5 6.5L4.5 9.5L10.5 2.5',
  failed: 'M6 1.5V7M6 10.4V10.5',
  paused: 'M4 2V10M8 2V10',
  down: 'M2 2L10 10M10 2L2 10',
};

export default function MachineCard({ card, previous, isInFocus, statusLines, style }: Props): ReactNode {
  const { name, label, kind, state, status, heading, rows } = card;
  const icon = ICONS[state];
  const isNewStatus = previous !== undefined && previous.status !== status;
  const isNewRow = ({ key, text, note, tone }: Card['rows'][number]): boolean =>
    previous?.rows.every((row) => row.key !== key || row.text !== text || row.note !== note || row.tone !== tone) ??
    false;
  return (
    <div
      className={clsx(styles.card, styles[kind], styles[state], isInFocus && styles.focus)}
      style={style}
      data-card={name}
    >
      <div className={styles.name}>
        <span title={label}>{label}</span>
        {icon !== null && (
          <svg viewBox="0 0 12 12" aria-hidden="true">
            <path d={icon} />
          </svg>
        )}
      </div>
      <div
        className={clsx(
          styles.status,
          statusLines > 1 && styles.twoLines,
          isNewStatus && status !== '' && styles.changed,
        )}
        title={status}
      >
        {status}
      </div>
      {heading !== '' && <div className={styles.heading}>{heading}</div>}
      {rows.map((row) => (
        <div
          key={row.key}
          className={clsx(styles.row, styles[row.tone], isNewRow(row) && styles.changed)}
          title={`${row.text} ${row.note}`}
        >
          <span>{row.text}</span>
          <span>{row.note}</span>
        </div>
      ))}
    </div>
  );
}
