/** An interactive simulation of a standalone server and its clients, with playback and fault injection. */
import type { Action } from '@chapters/simulator/player/server-actions.js';
import { type ReactNode, useCallback } from 'react';
import { fromServerEntry } from './diagram-entries';
import PacketDetails from './PacketDetails';
import PanelFrame, { RunPlaceholder } from './PanelFrame';
import { Chunks, Files, Tree } from './ServerState';
import StandaloneActions from './StandaloneActions';
import { runScenario } from './simulator';
import { END, type Inputs, useSteppedRun } from './stepped-run';
import styles from './styles.module.css';
import type { RunView } from './worker';

export interface PanelProps {
  readonly scenario: string;
  readonly seed: number;
  /** Adds an input in which the reader types client operations. */
  readonly freePlay?: boolean;
}

/** The maximum number of random outcomes to try for a connection break that drops the message. */
const MAX_REDRAWS = 24;
const PAUSE_MS = 500;

export default function StandalonePanel({ scenario, seed, freePlay = false }: PanelProps): ReactNode {
  const Subtitle = freePlay ? 'h3' : 'h4';
  const createRun = useCallback((inputs: Inputs<Action>) => runScenario('server', scenario, inputs), [scenario]);
  const initialFrame = useCallback((run: RunView<'server'>) => (freePlay ? END : initialFrameOf(run)), [freePlay]);
  const stepped = useSteppedRun<RunView<'server'>, Action>({ seed, createRun, initialFrame });
  const { run, failure, inputs, cursor, frame, activeIndex, loadRun } = stepped;
  const { actions } = inputs;
  if (run === null || failure !== null) return <RunPlaceholder failure={failure} />;

  const act = async (action: Action): Promise<void> => {
    const newRun = await stepped.act(action);
    if (newRun === null) return;
    if (freePlay) stepped.setCursor(newRun.frames.length - 1);
    else stepped.setPlaying(true);
  };

  const entry = run.entries[activeIndex];
  const isInFlight =
    entry?.kind === 'packet' && frame !== undefined && !(entry.arrivedMs !== null && entry.arrivedMs <= frame.atMs);

  /** Rewinds to when the message was sent, and searches for a connection break that drops it. */
  const dropMessage = async (index: number): Promise<void> => {
    const message = run.entries[index];
    const sentAt = run.frames.findIndex(({ entryCount }) => entryCount > index);
    if (message?.kind !== 'packet' || sentAt === -1) return;
    const client = message.from === 'server' ? message.to : message.from;
    const earlierActions = actions.filter(({ afterFrame }) => afterFrame < sentAt);
    for (let redraws = 0; redraws < MAX_REDRAWS; redraws++) {
      const next = [...earlierActions, { afterFrame: sentAt, action: { kind: 'break', client, redraws } } as const];
      const newRun = await loadRun({ ...inputs, actions: next }, sentAt + 1);
      const replayed = newRun?.entries[index];
      if (replayed?.kind === 'packet' && replayed.arrivedMs === null) break;
    }
    if (freePlay) stepped.setCursor(END);
    else stepped.setPlaying(true);
  };

  return (
    <PanelFrame
      world="server"
      scenario={scenario}
      stepped={stepped}
      run={run}
      lanes={[
        ...run.clients.map((name) => ({ name, label: name })),
        { name: 'server', label: run.serverLabel, state: frame?.isServing === false ? 'down' : undefined },
      ]}
      diagramEntries={run.entries.slice(0, frame?.entryCount ?? 0).map(fromServerEntry)}
      pauseMs={PAUSE_MS}
      mergeBroadcasts={false}
      isPage={freePlay}
      actionControls={
        <StandaloneActions
          run={run}
          isServing={frame?.isServing ?? false}
          hasActions={actions.length > 0}
          freePlay={freePlay}
          onAct={(action) => void act(action)}
          onReset={() => stepped.restart({})}
        />
      }
      sidebar={
        <>
          <section className={styles.state}>
            <Subtitle>This step</Subtitle>
            <PacketDetails
              entry={entry}
              isInFlight={isInFlight}
              onDrop={
                entry?.kind === 'packet' && !(entry.arrivedMs === null && !isInFlight)
                  ? () => void dropMessage(activeIndex)
                  : null
              }
            />
          </section>
          <Tree run={run} cursor={cursor} Title={Subtitle} />
          <Files run={run} cursor={cursor} Title={Subtitle} />
          {run.showsChunks && <Chunks run={run} cursor={cursor} Title={Subtitle} />}
        </>
      }
    />
  );
}

/** Returns the frame in which the clients have connected but the scenario has not started. */
function initialFrameOf({ entries, frames }: RunView<'server'>): number {
  const isConnecting = ({ kind, ...entry }: RunView<'server'>['entries'][number]): boolean =>
    kind === 'disk' ||
    ('packet' in entry && (entry.packet.kind === 'connectRequest' || entry.packet.kind === 'connectResponse'));
  const first = entries.findIndex((entry) => !isConnecting(entry));
  if (first === -1) return 0;
  // The last connect responses may still be in flight when the first requests are sent.
  return Math.max(0, frames.findIndex(({ entryCount }) => entryCount > first) - 1);
}
