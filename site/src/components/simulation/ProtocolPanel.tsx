/** An interactive simulation of a small protocol among a few nodes, with playback and fault injection. */
import type { ProtocolAction } from '@chapters/simulator/player/protocol-run.js';
import clsx from 'clsx';
import { type ReactNode, useCallback } from 'react';
import { createActionButton, WaitOrUndo } from './action-buttons';
import { fromProtocolEntry } from './diagram-entries';
import EventSummary from './EventSummary';
import PanelFrame, { RunPlaceholder } from './PanelFrame';
import type { PanelProps } from './StandalonePanel';
import { runScenario } from './simulator';
import { type Inputs, useSteppedRun } from './stepped-run';
import styles from './styles.module.css';
import type { RunView } from './worker';

const PAUSE_MS = 100;

const firstFrame = (): number => 0;

export default function ProtocolPanel({ scenario, seed }: PanelProps): ReactNode {
  const createRun = useCallback(
    (inputs: Inputs<ProtocolAction>) => runScenario('parties', scenario, inputs),
    [scenario],
  );
  const stepped = useSteppedRun<RunView<'parties'>, ProtocolAction>({ seed, createRun, initialFrame: firstFrame });
  const { run, failure, inputs, cursor, frame } = stepped;
  if (run === null || failure !== null) return <RunPlaceholder failure={failure} />;

  const act = async (action: ProtocolAction): Promise<void> => {
    if ((await stepped.act(action)) !== null) stepped.setPlaying(true);
  };
  const onAct = (action: ProtocolAction): void => void act(action);
  const button = createActionButton(onAct);
  const parties = frame?.nodes ?? [];
  const previous = run.frames[cursor - 1]?.nodes ?? [];
  return (
    <PanelFrame
      world="parties"
      scenario={scenario}
      stepped={stepped}
      run={run}
      lanes={parties.map(({ name, isRunning }) => ({ name, label: name, state: isRunning ? undefined : 'down' }))}
      diagramEntries={run.entries.slice(0, frame?.entryCount ?? 0).map(fromProtocolEntry)}
      pauseMs={PAUSE_MS}
      mergeBroadcasts
      actionControls={
        <div className={styles.doings}>
          {parties.map(({ name, isRunning, isPartitioned }) => (
            <fieldset key={name} className={clsx(styles.group, styles.server)}>
              <legend>{name}</legend>
              {isRunning ? button('Kill', { kind: 'kill', name }) : button('Start', { kind: 'start', name })}
              {button('Isolate', { kind: 'isolate', name }, isPartitioned)}
            </fieldset>
          ))}
          <WaitOrUndo hasActions={inputs.actions.length > 0} onAct={onAct} onReset={() => stepped.restart({})}>
            {button('Heal all', { kind: 'heal all' }, !parties.some(({ isPartitioned }) => isPartitioned))}
          </WaitOrUndo>
        </div>
      }
      sidebar={
        <>
          <section className={styles.state}>
            <h4>This step</h4>
            <EventSummary entry={run.entries[stepped.activeIndex]} />
          </section>
          <section className={clsx(styles.state, styles.wide)}>
            <h4>Node state</h4>
            <ul className={clsx(styles.servers, styles.parties)}>
              {parties.map(({ name, status, isRunning, isPartitioned }, index) => (
                <li key={name} className={clsx(previous[index] && previous[index].status !== status && styles.changed)}>
                  <b>{name}</b>
                  <span className={clsx(styles.doing, !isRunning && styles.isDown)}>
                    {status}
                    {isPartitioned && <em className={styles.isDown}> isolated</em>}
                  </span>
                </li>
              ))}
            </ul>
          </section>
        </>
      }
    />
  );
}
