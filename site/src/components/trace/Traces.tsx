/** The frame around the player: the choice of a scenario, its setting, and the question. */
import { type ReactNode, useId, useState } from 'react';
import type { PlayerTrace } from '../../../generate/traces';
import shared from '../simulation/styles.module.css';
import Player from './Player';
import Prose from './Prose';
import Question from './Question';
import styles from './trace.module.css';
import { useDownload } from './use-download';

interface Props {
  readonly scenarios: string;
  readonly chapter: string;
  readonly placeholder: ReactNode;
}

export default function Traces({ scenarios, chapter, placeholder }: Props): ReactNode {
  const traces = useDownload<PlayerTrace>(scenarios.replaceAll(/\S+/g, `${chapter}.$&`));
  const [chosen, setChosen] = useState(0);
  const id = useId();
  if (traces === 'loading') return placeholder;
  if (traces === 'failed')
    return (
      <p className={styles.placeholder} role="alert">
        The recording did not load. Check your connection, and reload the page.
      </p>
    );
  const trace = traces[chosen] as PlayerTrace;
  return (
    <>
      <section className={shared.panel} aria-labelledby={id} data-trace={trace.name}>
        {traces.length > 1 && (
          <fieldset className={styles.chooser}>
            <legend className={shared.hidden}>Scenario</legend>
            {traces.map(({ name, title }, index) => (
              <label key={name}>
                <input type="radio" name={id} checked={index === chosen} onChange={() => setChosen(index)} />
                <span>
                  <Prose text={title} />
                </span>
              </label>
            ))}
          </fieldset>
        )}
        <header className={shared.header}>
          <h3 id={id}>
            <Prose text={trace.title} />
          </h3>
          <p>
            <Prose text={trace.setting} />
          </p>
        </header>
        <Player key={trace.name} trace={trace} chapter={chapter} />
        <p className={styles.origin}>
          Recorded from unmodified Apache {releasesOf(trace)} by <code>npm run trace {trace.name}</code>.
        </p>
      </section>
      <Question trace={traces[0] as PlayerTrace} />
    </>
  );
}

/** A recording lists Curator's version even if Curator did not run. */
function releasesOf({ versions, steps }: PlayerTrace): string {
  const classes = steps.flatMap(({ apache }) => apache?.stack.map(({ className }) => className) ?? []);
  return Object.entries(versions)
    .filter(([name]) => name === 'ZooKeeper' || classes.some((each) => each.includes(`.${name.toLowerCase()}.`)))
    .map((release) => release.join(' '))
    .join(' and ');
}
