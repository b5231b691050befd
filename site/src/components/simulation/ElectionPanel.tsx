/** Servers that elect a leader, to step through, to play, to go back in, and to interfere with. */
import type { ElectionAction } from '@chapters/simulator/player/election-run.js';
import { type ReactNode, useCallback } from 'react';
import { buttonsFor } from './action-buttons';
import ServerDoings from './ClusterActions';
import { drawnVote } from './diagram-entries';
import Servers from './ElectionServerList';
import What from './EventSummary';
import PanelFrame, { NoRun } from './PanelFrame';
import type { Lane } from './SequenceDiagram';
import type { PanelProps } from './StandalonePanel';
import { runScenario } from './simulator';
import { type Inputs, useSteppedRun } from './stepped-run';
import styles from './styles.module.css';
import type { Shown } from './worker';

/** A wait of 200 ms is part of an election. */
const PAUSE_MS = 100;

const atBeginning = (): number => 0;

export default function ElectionPanel({ scenario, seed }: PanelProps): ReactNode {
  const make = useCallback((inputs: Inputs<ElectionAction>) => runScenario('election', scenario, inputs), [scenario]);
  const stepped = useSteppedRun<Shown<'election'>, ElectionAction>({ seed, make, beginning: atBeginning });
  const { run, failure, inputs, cursor, frame } = stepped;
  if (run === null || failure !== null) return <NoRun failure={failure} />;

  const act = async (action: ElectionAction): Promise<void> => {
    if ((await stepped.act(action)) !== null) stepped.setPlaying(true);
  };
  const button = buttonsFor((action: ElectionAction) => void act(action));
  const servers = frame?.servers ?? [];
  return (
    <PanelFrame
      world="election"
      scenario={scenario}
      stepped={stepped}
      run={run}
      lanes={servers.map(laneOf)}
      drawn={run.entries.slice(0, frame?.entryCount ?? 0).map(drawnVote)}
      pauseMs={PAUSE_MS}
      joinsSame
      doings={
        <ServerDoings
          servers={servers}
          isChanged={inputs.doings.length > 0}
          onAct={(action) => void act(action)}
          onReset={() => stepped.restart({})}
          more={({ id, state }) =>
            button('Vote anew', { kind: 'vote anew', server: id }, state === 'down' || state === 'looking')
          }
        />
      }
      side={
        <>
          <section className={styles.state}>
            <h4>This step</h4>
            <What entry={run.entries[stepped.shownIndex]} />
          </section>
          <Servers servers={servers} before={run.frames[cursor - 1]?.servers ?? []} />
        </>
      }
    />
  );
}

/** What a server is doing stands at the head of its arrows. */
function laneOf(server: Shown<'election'>['frames'][number]['servers'][number]): Lane {
  const { id, state, doing, isEstablished, isCutOff } = server;
  const shown = state === 'down' || !isEstablished ? undefined : state === 'leading' ? 'leading' : 'following';
  const lane = { name: `zk${id}`, label: String(id), state: state === 'down' ? 'down' : shown } as const;
  return { ...lane, doing: isCutOff ? 'cut off' : doing };
}
