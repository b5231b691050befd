/** What applies to a whole run: its seed and choices, its link, and the outcomes of other seeds. */
import type { ReactNode } from 'react';
import { Choice, SeedInput } from './Controls';
import CopyLink from './CopyLink';
import Outcomes from './Outcomes';
import styles from './styles.module.css';
import type { Inputs, Run } from './use-run';

interface Props {
  readonly scenario: string;
  readonly run: Run;
  readonly inputs: Inputs;
  /** Of the link to the current step; null if no link can reproduce the run. */
  readonly query: string | null;
  readonly hasTally: boolean;
  /** Starts again without the reader's actions. */
  readonly onRestart: (changes: Partial<Inputs>) => void;
}

export default function Footer({ scenario, run, inputs, query, hasTally, onRestart }: Props): ReactNode {
  const { seed, choices, actions } = inputs;
  return (
    <footer className={styles.options}>
      <div className={styles.inputs}>
        <b>What if…</b>
        {Object.entries(run.choices).map(([name, values]) => (
          <Choice
            key={name}
            name={name}
            values={values}
            chosen={choices[name]}
            onChoose={(value) => onRestart({ choices: { ...choices, [name]: value } })}
          />
        ))}
        <SeedInput seed={seed} onSeed={(value) => onRestart({ seed: value })} />
      </div>
      <div className={styles.outcomes}>
        {actions.length > 0 && (
          <button type="button" className={styles.button} onClick={() => onRestart({})}>
            Undo everything
          </button>
        )}
        {query !== null && <CopyLink query={query} text="Copy a link to this step" />}
        {hasTally && <Outcomes key={JSON.stringify(choices)} world={run.world} scenario={scenario} choices={choices} />}
      </div>
    </footer>
  );
}
