/** An interactive leader election simulation with playback and fault injection. */
import type { ElectionAction } from '@chapters/simulator/player/election-run.js';
import { type ReactNode, useCallback } from 'react';
import { createActionButton } from './action-buttons';
import ClusterActions from './ClusterActions';
import { fromElectionEntry } from './diagram-entries';
import ElectionServerList from './ElectionServerList';
import EventSummary from './EventSummary';
import PanelFrame, { RunPlaceholder } from './PanelFrame';
import type { Lane } from './SequenceDiagram';
import type { PanelProps } from './StandalonePanel';
import { runScenario } from './simulator';
import { type Inputs, useSteppedRun } from './stepped-run';
import styles from './styles.module.css';
import type { RunView } from './worker';

/** Low enough to label the election's 200 ms wait. */
const PAUSE_MS = 100;

const firstFrame = (): number => 0;

export default function ElectionPanel({ scenario, seed }: PanelProps): ReactNode {
  const createRun = useCallback(
    (inputs: Inputs<ElectionAction>) => runScenario('election', scenario, inputs),
    [scenario],
  );
  const stepped = useSteppedRun<RunView<'election'>, ElectionAction>({ seed, createRun, initialFrame: firstFrame });
  const { run, failure, inputs, cursor, frame } = stepped;
  if (run === null || failure !== null) return <RunPlaceholder failure={failure} />;

  const act = async (action: ElectionAction): Promise<void> => {
    if ((await stepped.act(action)) !== null) stepped.setPlaying(true);
  };
  const button = createActionButton((action: ElectionAction) => void act(action));
  const servers = frame?.servers ?? [];
  return (
    <PanelFrame
      world="election"
      scenario={scenario}
      stepped={stepped}
      run={run}
      lanes={servers.map(laneOf)}
      diagramEntries={run.entries.slice(0, frame?.entryCount ?? 0).map(fromElectionEntry)}
      pauseMs={PAUSE_MS}
      mergeBroadcasts
      actionControls={
        <ClusterActions
          servers={servers}
          hasActions={inputs.actions.length > 0}
          onAct={(action) => void act(action)}
          onReset={() => stepped.restart({})}
          renderExtraActions={({ id, state }) =>
            button('New election', { kind: 'new election', server: id }, state === 'down' || state === 'looking')
          }
        />
      }
      sidebar={
        <>
          <section className={styles.state}>
            <h4>This step</h4>
            <EventSummary entry={run.entries[stepped.activeIndex]} />
          </section>
          <ElectionServerList servers={servers} previous={run.frames[cursor - 1]?.servers ?? []} />
        </>
      }
    />
  );
}

/** Builds a server's lane, with its status in the header. */
function laneOf(server: RunView<'election'>['frames'][number]['servers'][number]): Lane {
  const { id, state, status, isEstablished, isPartitioned } = server;
  const roleState = state === 'down' || !isEstablished ? undefined : state === 'leading' ? 'leading' : 'following';
  const lane = { name: `zk${id}`, label: String(id), state: state === 'down' ? 'down' : roleState } as const;
  return { ...lane, status: isPartitioned ? 'isolated' : status };
}
