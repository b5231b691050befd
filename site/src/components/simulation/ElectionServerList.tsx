import type { ServerFrame } from '@chapters/simulator/player/election-run.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import styles from './styles.module.css';

interface Props {
  readonly servers: readonly ServerFrame[];
  /** The previous step's state, used to highlight changes. */
  readonly previous: readonly ServerFrame[];
}

/** Lists each server's state, round, log and vote tally. */
export default function ElectionServerList({ servers, previous }: Props): ReactNode {
  return (
    <section className={clsx(styles.state, styles.wide)}>
      <h4>Servers</h4>
      <ul className={styles.servers}>
        {servers.map((server, index) => {
          const { id, state, status, round, log, isEstablished, isPartitioned } = server;
          const previousServer = previous[index];
          const isChanged = previousServer !== undefined && fingerprintOf(previousServer) !== fingerprintOf(server);
          return (
            <li key={id} className={clsx(isChanged && styles.changed)} data-server={id}>
              <b>{id}</b>
              <span className={clsx(styles.doing, state === 'down' && styles.isDown, isEstablished && styles.isIn)}>
                {status}
                {isEstablished && ', synchronized'}
                {isPartitioned && <em className={styles.isDown}> isolated</em>}
              </span>
              <span className={styles.small}>
                {round !== null && `round ${round}, `}
                {log}
              </span>
              {formatTally(server) !== '' && <span className={styles.small}>{formatTally(server)}</span>}
            </li>
          );
        })}
      </ul>
    </section>
  );
}

const fingerprintOf = ({ status, round, isEstablished, isPartitioned }: ServerFrame): string =>
  [status, round, isEstablished, isPartitioned].join();

/** Formats the tally as `votes for 5: 1, 4, 5; for 3: 2`. */
function formatTally({ receivedVotes }: ServerFrame): string {
  const byLeader = new Map<number, number[]>();
  for (const [server, leader] of receivedVotes) byLeader.set(leader, [...(byLeader.get(leader) ?? []), server]);
  const parts = [...byLeader]
    .sort(([a], [b]) => b - a)
    .map(([leader, servers]) => `for ${leader}: ${servers.sort((a, b) => a - b).join(', ')}`);
  return parts.length === 0 ? '' : `votes ${parts.join('; ')}`;
}
