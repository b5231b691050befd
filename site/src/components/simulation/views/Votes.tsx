import type { ServerFrame } from '@simulator/player/election-run.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import panelStyles from '../styles.module.css';
import styles from './state-table.module.css';

/** One row for each server: its state, its log, and the latest vote that it has received from every server. */
export default function Votes({ servers }: { readonly servers: readonly ServerFrame[] }): ReactNode {
  return (
    <div className={clsx(styles.logs, styles.votes)}>
      <table>
        <thead>
          <tr>
            <th scope="col">Has counted the vote of</th>
            {servers.map(({ id }) => (
              <th key={id} scope="col">
                {id}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {servers.map((server) => (
            <Row key={server.id} server={server} voters={servers.map(({ id }) => id)} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Row({ server, voters }: { readonly server: ServerFrame; readonly voters: readonly number[] }): ReactNode {
  const { id, state, status, round, log, isEstablished, isPartitioned } = server;
  const votes = new Map(server.receivedVotes);
  return (
    <tr className={styles.epoch1} data-server={id}>
      <th scope="row" translate="no">
        <b>{id}</b>{' '}
        <span
          className={clsx(panelStyles.doing, state === 'down' && panelStyles.isDown, isEstablished && panelStyles.isIn)}
        >
          {status}
          {isEstablished && ', synchronized'}
          {isPartitioned && <em className={panelStyles.isDown}> partitioned</em>}
        </span>
        {round !== null && !isEstablished && ` in round ${round}`}
        <br />
        {log}
      </th>
      {voters.map((voter) => (
        <td key={voter}>
          {votes.has(voter) && (
            <span className={clsx(styles.cell, votes.get(voter) === votes.get(id) && styles.committed)}>
              {votes.get(voter)}
            </span>
          )}
        </td>
      ))}
    </tr>
  );
}
