/** An interactive simulation of an ensemble and its clients, with playback and fault injection. */
import type { EnsembleAction } from '@chapters/simulator/player/ensemble-run.js';
import { type ReactNode, useCallback, useState } from 'react';
import { createActionButton } from './action-buttons';
import ClusterActions from './ClusterActions';
import { fromEnsembleEntry } from './diagram-entries';
import EventSummary from './EventSummary';
import MemberList from './MemberList';
import OperationForm from './OperationForm';
import PanelFrame, { RunPlaceholder } from './PanelFrame';
import type { Lane } from './SequenceDiagram';
import type { PanelProps } from './StandalonePanel';
import { runScenario } from './simulator';
import { type Inputs, useSteppedRun } from './stepped-run';
import styles from './styles.module.css';
import type { RunView } from './worker';

const PAUSE_MS = 100;
const FREEZE_MS = 5000;

const firstFrame = (): number => 0;

export default function EnsemblePanel({ scenario, seed, freePlay = false }: PanelProps): ReactNode {
  const Subtitle = freePlay ? 'h3' : 'h4';
  const createRun = useCallback(
    (inputs: Inputs<EnsembleAction>) => runScenario('ensemble', scenario, inputs),
    [scenario],
  );
  const stepped = useSteppedRun<RunView<'ensemble'>, EnsembleAction>({ seed, createRun, initialFrame: firstFrame });
  const [selectedClient, setClient] = useState<string | null>(null);
  const { run, failure, inputs, cursor, frame } = stepped;
  if (run === null || failure !== null) return <RunPlaceholder failure={failure} />;

  const act = async (action: EnsembleAction): Promise<void> => {
    if ((await stepped.act(action)) !== null) stepped.setPlaying(true);
  };
  const onAct = (action: EnsembleAction): void => void act(action);
  const button = createActionButton(onAct);
  const servers = frame?.servers ?? [];
  const actionControls = (
    <ClusterActions
      servers={servers}
      hasActions={inputs.actions.length > 0}
      onAct={onAct}
      onReset={() => stepped.restart({})}
      renderExtraActions={({ id, state }) =>
        button('Freeze 5 s', { kind: 'freeze', server: id, forMs: FREEZE_MS }, state === 'down')
      }
    >
      <OperationForm
        client={selectedClient ?? run.clients[0] ?? ''}
        clients={run.clients}
        onClient={setClient}
        onAct={onAct}
      />
    </ClusterActions>
  );
  return (
    <PanelFrame
      world="ensemble"
      scenario={scenario}
      stepped={stepped}
      run={run}
      lanes={[...run.clients.map((name) => ({ name, label: name })), ...servers.map(laneOf)]}
      diagramEntries={run.entries.slice(0, frame?.entryCount ?? 0).map(fromEnsembleEntry)}
      pauseMs={PAUSE_MS}
      mergeBroadcasts={false}
      isPage={freePlay}
      actionControls={
        freePlay ? (
          actionControls
        ) : (
          <details className={styles.interfere}>
            <summary>Inject a fault at this step</summary>
            {actionControls}
          </details>
        )
      }
      sidebar={
        <>
          <section className={styles.state}>
            <Subtitle>This step</Subtitle>
            <EventSummary entry={run.entries[stepped.activeIndex]} />
          </section>
          <MemberList Title={Subtitle} members={servers} previous={run.frames[cursor - 1]?.servers ?? []} />
        </>
      }
    />
  );
}

/** Builds a server's lane, with its status in the header. */
function laneOf(server: RunView<'ensemble'>['frames'][number]['servers'][number]): Lane {
  const { id, state, status, isServing, isPartitioned } = server;
  const role = state === 'leading' ? 'leading' : 'following';
  const laneState = state === 'down' ? 'down' : isServing ? role : undefined;
  return { name: `zoo${id}`, label: `zoo${id}`, state: laneState, status: isPartitioned ? 'isolated' : status };
}
