import type { ServerAction } from '@chapters/simulator/player/election-run.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import { createActionButton, WaitOrUndo } from './action-buttons';
import styles from './styles.module.css';

export interface ClusterActionsProps<Server> {
  readonly servers: readonly Server[];
  /** Whether the reader has performed any action. */
  readonly hasActions: boolean;
  readonly hasBlockedLinks: boolean;
  readonly onAct: (action: ServerAction) => void;
  readonly onReset: () => void;
  /** Extra controls, rendered before the servers. */
  readonly children?: ReactNode;
  /** Renders extra controls for one server. */
  readonly renderExtraActions: (server: Server) => ReactNode;
}

interface Server {
  readonly id: number;
  readonly state: string;
  readonly isPartitioned: boolean;
}

/** The actions that the reader can apply to an ensemble's servers at the current step. */
export default function ClusterActions<S extends Server>(props: ClusterActionsProps<S>): ReactNode {
  const { servers, hasActions, hasBlockedLinks, onAct, onReset, children, renderExtraActions } = props;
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
        {button('Heal all', { kind: 'heal all' }, !hasBlockedLinks)}
      </WaitOrUndo>
    </div>
  );
}
