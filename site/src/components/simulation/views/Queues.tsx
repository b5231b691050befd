import { listNames } from '@simulator/player/captions/phrases.js';
import type { QueueView } from '@simulator/player/views/queue-view.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import panelStyles from '../styles.module.css';
import styles from './views.module.css';

/** The contenders for each lock or election in order, and the clients that the deletion of each znode will wake. */
export default function Queues({ queues }: { readonly queues: readonly QueueView[] }): ReactNode {
  return queues.map(({ path, contenders }) => (
    <div key={path} data-queue={path}>
      <p className={styles.explanation}>
        <code>{path}</code> {contenders.length === 0 && <span>has no owner.</span>}
      </p>
      <ol className={styles.queue}>
        {contenders.map(({ name, owner, watchers }, position) => (
          <li key={name}>
            <span className={clsx(styles.contender, position === 0 && styles.holder)}>
              <b className={styles.client}>{owner}</b>
              <code>{name}</code>
              <span className={panelStyles.small}>{position === 0 ? 'first' : 'waits'}</span>
            </span>
            <span className={styles.watchers}>
              {watchers.length > 0 && `↑ ${listNames(watchers)} ${watchers.length === 1 ? 'watches' : 'watch'} it`}
            </span>
          </li>
        ))}
      </ol>
    </div>
  ));
}
