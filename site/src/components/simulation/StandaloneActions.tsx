import type { Action } from '@chapters/simulator/player/server-actions.js';
import { type ReactNode, useId, useState } from 'react';
import { createActionButton, WaitOrUndo } from './action-buttons';
import OperationForm from './OperationForm';
import type { RunView } from './requests';
import styles from './styles.module.css';

interface Props {
  readonly run: RunView<'server'>;
  readonly isServing: boolean;
  /** Whether the reader has performed any action. */
  readonly hasActions: boolean;
  readonly freePlay: boolean;
  readonly onAct: (action: Action) => void;
  readonly onReset: () => void;
}

/** The actions that the reader can apply to a standalone run at the current step. */
export default function StandaloneActions({ run, isServing, hasActions, freePlay, onAct, onReset }: Props): ReactNode {
  const [client, setClient] = useState(run.clients[0] ?? '');
  const id = useId();
  const button = createActionButton(onAct);
  const faults = (
    <>
      <fieldset className={styles.group}>
        <legend>{run.serverLabel}</legend>
        {button('Crash', { kind: 'crash' }, !isServing)}
        {button('Kill', { kind: 'kill' }, !isServing)}
        {button('Restart', { kind: 'restart' })}
      </fieldset>
      <fieldset className={styles.group}>
        <legend>
          <label htmlFor={`${id}client`} className={styles.hidden}>
            Client
          </label>
          <select id={`${id}client`} value={client} onChange={(event) => setClient(event.target.value)}>
            {run.clients.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </legend>
        {button('Break connection', { kind: 'break', client, redraws: 0 })}
        {button('Isolate', { kind: 'partition', client })}
        {button('Heal', { kind: 'heal', client })}
        {button('Crash', { kind: 'crash-client', client })}
        {freePlay && button('Start', { kind: 'start-client', client })}
      </fieldset>
      <WaitOrUndo hasActions={hasActions} onAct={onAct} onReset={onReset} />
    </>
  );
  if (freePlay) {
    return (
      <div className={styles.doings}>
        <OperationForm client={client} clients={run.clients} onClient={setClient} onAct={onAct} />
        {faults}
      </div>
    );
  }
  return (
    <details className={styles.interfere}>
      <summary>Inject a fault at this step</summary>
      <div className={styles.doings}>{faults}</div>
    </details>
  );
}
