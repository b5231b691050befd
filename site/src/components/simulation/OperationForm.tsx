import { operationUsages, parseOperation } from '@simulator/player/operation-parser.js';
import { type FormEvent, type ReactNode, useId, useState } from 'react';
import styles from './styles.module.css';

interface Props {
  readonly client: string;
  readonly clients: readonly string[];
  readonly onClient: (name: string) => void;
  readonly onAct: (action: { readonly kind: 'operation'; readonly client: string; readonly line: string }) => void;
}

/** An input in which the reader types a client operation. */
export default function OperationForm({ client, clients, onClient, onAct }: Props): ReactNode {
  const [line, setLine] = useState('create -e /payout/leader w1');
  const [problem, setProblem] = useState<string | null>(null);
  const id = useId();
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    try {
      parseOperation(line);
    } catch (error) {
      setProblem(error instanceof Error ? error.message : String(error));
      return;
    }
    setProblem(null);
    onAct({ kind: 'operation', client, line });
  };
  return (
    <form className={styles.operation} onSubmit={submit}>
      <fieldset className={styles.who}>
        <legend className={styles.hidden}>Client</legend>
        {clients.map((name) => (
          <label key={name} className={styles.worker}>
            <input type="radio" name={`${id}who`} checked={name === client} onChange={() => onClient(name)} />
            {name}
          </label>
        ))}
      </fieldset>
      <label htmlFor={`${id}line`} className={styles.hidden}>
        Operation
      </label>
      <input
        id={`${id}line`}
        className={styles.line}
        value={line}
        onChange={(event) => setLine(event.target.value)}
        autoCapitalize="none"
        autoComplete="off"
        spellCheck={false}
      />
      <button type="submit" className={styles.play}>
        Run
      </button>
      <p className={styles.usages}>{problem ?? operationUsages.join(' · ')}</p>
    </form>
  );
}
