import type { ServerAction } from '@chapters/simulator/player/election-run.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import { createActionButton, WaitOrUndo } from './action-buttons';
import styles from './styles.module.css';

export interface ClusterActionsProps<Server> {
  readonly servers: readonly Server[];
  /** The reader has done something already. */
  readonly hasActions: boolean;
  readonly onAct: (action: ServerAction) => void;
  readonly onReset: () => void;
  /** What else the reader can do, before the servers. */
  readonly children?: ReactNode;
  /** What else can be done to a server. */
  readonly renderExtraActions: (server: Server) => ReactNode;
}

interface Server {
  readonly id: number;
  readonly state: string;
  readonly isPartitioned: boolean;
}

/** What the reader can do to the servers of an ensemble at this step. */
export default function ClusterActions<S extends Server>(props: ClusterActionsProps<S>): ReactNode {
  const { servers, hasActions, onAct, onReset, children, renderExtraActions } = props;
  const button = createActionButton(onAct);
  return (
    <div className={styles.doings}>
      {children}
      {servers.map((server) => {
        const { id, state, isPartitioned } = server;
        return (
          <fieldset key={id} className={clsx(styles.group, styles.server)}>
            <legend>server {id}</legend>
            {state === 'down'
              ? button('Start', { kind: 'start', server: id })
              : button('Kill', { kind: 'kill', server: id })}
            {isPartitioned
              ? button('Heal', { kind: 'heal', server: id })
              : button('Isolate', { kind: 'isolate', server: id })}
            {renderExtraActions(server)}
          </fieldset>
        );
      })}
      <WaitOrUndo hasActions={hasActions} onAct={onAct} onReset={onReset}>
        {button('Heal all', { kind: 'heal all' }, !servers.some(({ isPartitioned }) => isPartitioned))}
      </WaitOrUndo>
    </div>
  );
}
