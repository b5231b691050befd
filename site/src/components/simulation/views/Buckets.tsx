import type { ExpiryView } from '@simulator/player/views/server-view.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import panelStyles from '../styles.module.css';
import styles from './views.module.css';

interface Props {
  /** Null if no server is tracking sessions. */
  readonly expiry: ExpiryView | null;
  readonly atMs: number;
}

/** A longer run of empty buckets is drawn as one row. */
const MAX_EMPTY_BUCKETS = 4;

const seconds = (durationMs: number): string => `${(durationMs / 1000).toFixed(1)} s`;

/** The expiry queue: one bucket for each tick, from the next one that is due to the last one that holds a session. */
export default function Buckets({ expiry, atMs }: Props): ReactNode {
  if (expiry === null) return <p className={styles.empty}>No server is tracking sessions, so none can expire.</p>;
  const { tickTimeMs, nextTickInMs, buckets } = expiry;
  const row = (dueInMs: number, clients: readonly string[]): ReactNode => (
    <li key={Math.round(atMs + dueInMs)} className={clsx(dueInMs <= tickTimeMs && clients.length > 0 && styles.due)}>
      <time>{seconds(atMs + dueInMs)}</time>
      <span className={styles.bucket} data-bucket>
        {clients.map((client) => (
          <b key={client} className={styles.client}>
            {client}
          </b>
        ))}
      </span>
      <span className={panelStyles.small}>{clients.length > 0 && `expires in ${seconds(Math.max(0, dueInMs))}`}</span>
    </li>
  );
  return (
    <>
      <p className={styles.explanation}>
        {`It is ${seconds(atMs)}. A request or ping moves its session to a later bucket. When a bucket is due, the sessions in it expire.`}
      </p>
      <ol className={styles.buckets}>
        {buckets.flatMap(({ dueInMs, clients }, index) => {
          const previousMs = buckets[index - 1]?.dueInMs ?? nextTickInMs - tickTimeMs;
          const emptyCount = Math.max(0, Math.round((dueInMs - previousMs) / tickTimeMs) - 1);
          const emptyRows =
            emptyCount > MAX_EMPTY_BUCKETS
              ? [
                  <li key={`before ${dueInMs}`}>
                    <span />
                    <span className={panelStyles.small}>{`⋮ ${emptyCount} empty buckets`}</span>
                  </li>,
                ]
              : Array.from({ length: emptyCount }, (_, tick) => row(previousMs + (tick + 1) * tickTimeMs, []));
          return [...emptyRows, row(dueInMs, clients)];
        })}
      </ol>
    </>
  );
}
