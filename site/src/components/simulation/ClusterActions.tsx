import type { ServerAction } from '@chapters/simulator/player/election-run.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import { buttonsFor, WaitOrUndo } from './action-buttons';
import styles from './styles.module.css';

export interface ServerDoingsProps<Server> {
  readonly servers: readonly Server[];
  /** The reader has done something already. */
  readonly isChanged: boolean;
  readonly onAct: (action: ServerAction) => void;
  readonly onReset: () => void;
  /** What else the reader can do, before the servers. */
  readonly children?: ReactNode;
  /** What else can be done to a server. */
  readonly more: (server: Server) => ReactNode;
}

interface Server {
  readonly id: number;
  readonly state: string;
  readonly isCutOff: boolean;
}

/** What the reader can do to the servers of an ensemble at this step. */
export default function ServerDoings<S extends Server>(props: ServerDoingsProps<S>): ReactNode {
  const { servers, isChanged, onAct, onReset, children, more } = props;
  const button = buttonsFor(onAct);
  return (
    <div className={styles.doings}>
      {children}
      {servers.map((server) => {
        const { id, state, isCutOff } = server;
        return (
          <fieldset key={id} className={clsx(styles.group, styles.server)}>
            <legend>server {id}</legend>
            {state === 'down'
              ? button('Start', { kind: 'start', server: id })
              : button('Kill', { kind: 'kill', server: id })}
            {isCutOff
              ? button('Heal', { kind: 'heal', server: id })
              : button('Cut off', { kind: 'cut off', server: id })}
            {more(server)}
          </fieldset>
        );
      })}
      <WaitOrUndo isChanged={isChanged} onAct={onAct} onReset={onReset}>
        {button('Heal all', { kind: 'heal all' }, !servers.some(({ isCutOff }) => isCutOff))}
      </WaitOrUndo>
    </div>
  );
}
