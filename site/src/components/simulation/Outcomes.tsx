import { type ReactNode, useState } from 'react';
import { countOutcomes } from './simulator';
import styles from './styles.module.css';
import type { ScenarioKind } from './worker';

interface Props {
  readonly world: ScenarioKind;
  readonly scenario: string;
  readonly choices: Readonly<Record<string, string>>;
}

const SEEDS = 100;

/** Runs many seeds and tallies the outcomes, because a single run may not be representative. */
export default function Outcomes({ world, scenario, choices }: Props): ReactNode {
  const [counts, setCounts] = useState<readonly (readonly [string, number])[] | null>(null);
  const [isRunning, setRunning] = useState(false);
  const count = async (): Promise<void> => {
    setRunning(true);
    try {
      setCounts(await countOutcomes(world, scenario, SEEDS, choices));
    } finally {
      setRunning(false);
    }
  };
  const chosen = Object.entries(choices)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');
  return (
    <div className={styles.outcomes}>
      <button type="button" className={styles.button} disabled={isRunning} onClick={() => void count()}>
        {isRunning ? 'Running …' : `Run seeds 0 to ${SEEDS - 1}${chosen === '' ? '' : ` with ${chosen}`}`}
      </button>
      {counts !== null && (
        <ul aria-live="polite">
          {counts.map(([text, times]) => (
            <li key={text}>
              <b>{times}</b> × {text}
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
