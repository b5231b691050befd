import { type ReactNode, useEffect, useState } from 'react';
import { unwrittenGaps } from '../../../labs/runner/grading/unwritten';
import type { LabData } from '../../plugins/lab-editor';
import { AlwaysHideAnswers } from '../components/HideAnswers';
import Simulation from '../components/simulation';
import { FREE_PLAY } from '../components/simulation/free-play';
import { Simulator, SimulatorContext } from '../components/simulation/simulator';
import buttons from '../components/simulation/styles.module.css';
import styles from './lab.module.css';
import { prepareWorker } from './lab-worker';

interface Props {
  readonly lab: LabData;
  readonly source: string;
}

interface Started {
  readonly simulator: Simulator;
  readonly source: string;
  readonly simulation: LabData['simulations'][number];
}

const SEED = 7;

/** Runs the book's simulations with the reader's file in place of the reference. */
export default function OwnSimulation({ lab, source }: Props): ReactNode {
  const [started, setStarted] = useState<Started | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  useEffect(() => () => started?.simulator.stop('stopped'), [started]);
  if (lab.simulations.length === 0) return null;

  const start = async (simulation: Started['simulation']): Promise<void> => {
    setStarted(null);
    setProblem(null);
    try {
      setStarted({ simulator: new Simulator(await prepareWorker(lab, source)), source, simulation });
    } catch (error) {
      setProblem((error as Error).message);
    }
  };
  const unwritten = unwrittenGaps(source);
  return (
    <section className={styles.simulation} aria-labelledby="simulation">
      <h2 id="simulation">Run a simulation with your code</h2>
      <p>
        Your file replaces the reference solution in every simulated server and client. These scenarios check nothing,
        so wrong code can look fine in them. To see a bug, use <b>Watch this run</b> on a check that fails.{' '}
        <span>
          {unwritten.length > 0 && `A run fails if it reaches a gap that is not written yet: ${unwritten.join(', ')}.`}
        </span>
      </p>
      <p className={styles.actions}>
        {lab.simulations.map((simulation) => (
          <button
            key={simulation.scenario}
            type="button"
            className={buttons.play}
            onClick={() => void start(simulation)}
          >
            Simulate: {simulation.scenario.replaceAll('-', ' ')}
          </button>
        ))}
        {started && (
          <button type="button" className={buttons.button} onClick={() => setStarted(null)}>
            Stop the simulation
          </button>
        )}
        <span className={styles.bad} role="status">
          {problem ??
            (started &&
              started.source !== source &&
              'The file has changed. Start the simulation again to use the new code.')}
        </span>
      </p>
      {started && <Panel started={started} />}
    </section>
  );
}

function Panel({ started: { simulator, simulation } }: { readonly started: Started }): ReactNode {
  const { scenario, flag } = simulation;
  return (
    <SimulatorContext value={simulator}>
      <AlwaysHideAnswers value>
        <Simulation
          scenario={scenario}
          seed={SEED}
          isOwnCode
          freePlay={FREE_PLAY.includes(scenario)}
          {...(flag && { [flag]: true })}
        />
      </AlwaysHideAnswers>
    </SimulatorContext>
  );
}
