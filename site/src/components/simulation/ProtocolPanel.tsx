/** A few machines that speak a small protocol, to step through, to play, to go back in, and to interfere with. */
import type { PartyAction } from '@chapters/simulator/player/protocol-run.js';
import clsx from 'clsx';
import { type ReactNode, useCallback } from 'react';
import { buttonsFor, WaitOrUndo } from './action-buttons';
import { drawnLetter } from './diagram-entries';
import What from './EventSummary';
import PanelFrame, { NoRun } from './PanelFrame';
import type { PanelProps } from './StandalonePanel';
import { runScenario } from './simulator';
import { type Inputs, useSteppedRun } from './stepped-run';
import styles from './styles.module.css';
import type { Shown } from './worker';

const PAUSE_MS = 100;

const atBeginning = (): number => 0;

export default function PartiesPanel({ scenario, seed }: PanelProps): ReactNode {
  const make = useCallback((inputs: Inputs<PartyAction>) => runScenario('parties', scenario, inputs), [scenario]);
  const stepped = useSteppedRun<Shown<'parties'>, PartyAction>({ seed, make, beginning: atBeginning });
  const { run, failure, inputs, cursor, frame } = stepped;
  if (run === null || failure !== null) return <NoRun failure={failure} />;

  const act = async (action: PartyAction): Promise<void> => {
    if ((await stepped.act(action)) !== null) stepped.setPlaying(true);
  };
  const onAct = (action: PartyAction): void => void act(action);
  const button = buttonsFor(onAct);
  const parties = frame?.parties ?? [];
  const before = run.frames[cursor - 1]?.parties ?? [];
  return (
    <PanelFrame
      world="parties"
      scenario={scenario}
      stepped={stepped}
      run={run}
      lanes={parties.map(({ name, isRunning }) => ({ name, label: name, state: isRunning ? undefined : 'down' }))}
      drawn={run.entries.slice(0, frame?.entryCount ?? 0).map(drawnLetter)}
      pauseMs={PAUSE_MS}
      joinsSame
      doings={
        <div className={styles.doings}>
          {parties.map(({ name, isRunning, isCutOff }) => (
            <fieldset key={name} className={clsx(styles.group, styles.server)}>
              <legend>{name}</legend>
              {isRunning ? button('Kill', { kind: 'kill', name }) : button('Start', { kind: 'start', name })}
              {button('Cut off', { kind: 'cut off', name }, isCutOff)}
            </fieldset>
          ))}
          <WaitOrUndo isChanged={inputs.doings.length > 0} onAct={onAct} onReset={() => stepped.restart({})}>
            {button('Heal all', { kind: 'heal all' }, !parties.some(({ isCutOff }) => isCutOff))}
          </WaitOrUndo>
        </div>
      }
      side={
        <>
          <section className={styles.state}>
            <h4>This step</h4>
            <What entry={run.entries[stepped.shownIndex]} />
          </section>
          <section className={clsx(styles.state, styles.wide)}>
            <h4>What each of them knows</h4>
            <ul className={clsx(styles.servers, styles.parties)}>
              {parties.map(({ name, doing, isRunning, isCutOff }, index) => (
                <li key={name} className={clsx(before[index] && before[index].doing !== doing && styles.changed)}>
                  <b>{name}</b>
                  <span className={clsx(styles.doing, !isRunning && styles.isDown)}>
                    {doing}
                    {isCutOff && <em className={styles.isDown}> cut off</em>}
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
