/** An ensemble and its clients, to step through, to play, to go back in, and to interfere with. */
import type { EnsembleAction } from '@chapters/simulator/player/ensemble-run.js';
import { type ReactNode, useCallback, useState } from 'react';
import { buttonsFor } from './action-buttons';
import ServerDoings from './ClusterActions';
import { drawnInEnsemble } from './diagram-entries';
import What from './EventSummary';
import Members from './MemberList';
import OperationForm from './OperationForm';
import PanelFrame, { NoRun } from './PanelFrame';
import type { Lane } from './SequenceDiagram';
import type { PanelProps } from './StandalonePanel';
import { runScenario } from './simulator';
import { type Inputs, useSteppedRun } from './stepped-run';
import styles from './styles.module.css';
import type { Shown } from './worker';

const PAUSE_MS = 100;
const FREEZE_MS = 5000;

const atBeginning = (): number => 0;

export default function EnsemblePanel({ scenario, seed, freePlay = false }: PanelProps): ReactNode {
  const Subtitle = freePlay ? 'h3' : 'h4';
  const make = useCallback((inputs: Inputs<EnsembleAction>) => runScenario('ensemble', scenario, inputs), [scenario]);
  const stepped = useSteppedRun<Shown<'ensemble'>, EnsembleAction>({ seed, make, beginning: atBeginning });
  const [chosen, setClient] = useState<string | null>(null);
  const { run, failure, inputs, cursor, frame } = stepped;
  if (run === null || failure !== null) return <NoRun failure={failure} />;

  const act = async (action: EnsembleAction): Promise<void> => {
    if ((await stepped.act(action)) !== null) stepped.setPlaying(true);
  };
  const onAct = (action: EnsembleAction): void => void act(action);
  const button = buttonsFor(onAct);
  const servers = frame?.servers ?? [];
  const doings = (
    <ServerDoings
      servers={servers}
      isChanged={inputs.doings.length > 0}
      onAct={onAct}
      onReset={() => stepped.restart({})}
      more={({ id, state }) => button('Freeze 5 s', { kind: 'freeze', server: id, forMs: FREEZE_MS }, state === 'down')}
    >
      <OperationForm client={chosen ?? run.clients[0] ?? ''} clients={run.clients} onClient={setClient} onAct={onAct} />
    </ServerDoings>
  );
  return (
    <PanelFrame
      world="ensemble"
      scenario={scenario}
      stepped={stepped}
      run={run}
      lanes={[...run.clients.map((name) => ({ name, label: name })), ...servers.map(laneOf)]}
      drawn={run.entries.slice(0, frame?.entryCount ?? 0).map(drawnInEnsemble)}
      pauseMs={PAUSE_MS}
      joinsSame={false}
      isPage={freePlay}
      doings={
        freePlay ? (
          doings
        ) : (
          <details className={styles.interfere}>
            <summary>Interfere at this step</summary>
            {doings}
          </details>
        )
      }
      side={
        <>
          <section className={styles.state}>
            <Subtitle>This step</Subtitle>
            <What entry={run.entries[stepped.shownIndex]} />
          </section>
          <Members Title={Subtitle} members={servers} before={run.frames[cursor - 1]?.servers ?? []} />
        </>
      }
    />
  );
}

/** What a server is doing stands at the head of its arrows. */
function laneOf(server: Shown<'ensemble'>['frames'][number]['servers'][number]): Lane {
  const { id, state, doing, isServing, isCutOff } = server;
  const role = state === 'leading' ? 'leading' : 'following';
  const shown = state === 'down' ? 'down' : isServing ? role : undefined;
  return { name: `zoo${id}`, label: `zoo${id}`, state: shown, doing: isCutOff ? 'cut off' : doing };
}
