/** Two shells, the servers and their znodes, on one screen. */
import type { EnsembleEntry } from '@simulator/player/ensemble-run.js';
import { exercises } from '@simulator/playground/exercises.js';
import {
  type Action,
  MAX_QUERY_LENGTH,
  NEW_RUN,
  type PlaygroundLink,
  PlaygroundLinkError,
  readPlaygroundLink,
  writePlaygroundLink,
} from '@simulator/playground/playground-link.js';
import type { CommandCall, Completion } from '@simulator/playground/terminal.js';
import { type ComponentProps, lazy, type ReactNode, Suspense, useState } from 'react';
import CopyLink from '../components/simulation/CopyLink';
import Placeholder from '../components/simulation/Placeholder';
import { useQueryInUrl, useSetQuery } from '../components/simulation/run-url';
import buttons from '../components/simulation/styles.module.css';
import Guide, { exerciseOf } from './Guide';
import styles from './playground.module.css';
import Servers, { Znodes } from './Servers';
import Terminal from './Terminal';
import { usePlayground } from './use-playground';

const CommandPackets = lazy(() => import('./CommandPackets'));

const SKIP_MS = 10_000;

/** Reads the address once, because the run then changes it. */
export default function Playground(): ReactNode {
  const [{ link, problem }, setStart] = useState(readAddress);
  const [runCount, setRunCount] = useState(0);
  const setQuery = useSetQuery();
  const startOver = (): void => {
    const isPaused = exercises.get(link.exercise ?? '')?.isPaused ?? false;
    const fresh = { ...link, actions: [], atMs: 0, isPaused };
    setQuery(writePlaygroundLink(fresh));
    setStart({ link: fresh, problem: null });
    setRunCount(runCount + 1);
  };
  return (
    <>
      {problem !== null && (
        <p className={styles.problem} role="alert">
          The link cannot be opened, because {problem}. This is a new run.
        </p>
      )}
      <Run key={runCount} link={link} isRestart={runCount > 0} onStartOver={startOver} />
    </>
  );
}

function readAddress(): { readonly link: PlaygroundLink; readonly problem: string | null } {
  try {
    return { link: readPlaygroundLink(location.search), problem: null };
  } catch (error) {
    if (!(error instanceof PlaygroundLinkError)) throw error;
    return { link: NEW_RUN, problem: error.message };
  }
}

function Run({
  link,
  isRestart,
  onStartOver,
}: {
  readonly link: PlaygroundLink;
  readonly isRestart: boolean;
  readonly onStartOver: () => void;
}): ReactNode {
  const [isPaused, setPaused] = useState(link.isPaused);
  const [opened, setOpened] = useState<{ readonly line: string; readonly entries: EnsembleEntry[] } | null>(null);
  const { view, steps, failure, send } = usePlayground(link, isPaused);
  const { actions, atMs } = view ?? link;
  // Before the first action, time changes nothing, so the address stays as the reader opened it.
  const query = writePlaygroundLink({
    ...link,
    actions,
    isPaused,
    atMs: actions.length > 0 || isPaused ? atMs : link.atMs,
  });
  const isLinkable = query.length <= MAX_QUERY_LENGTH;
  useQueryInUrl(isLinkable ? query : '');
  const startOver = <Button text="Start over" autoFocus={isRestart} onClick={onStartOver} />;
  if (failure !== null) {
    return (
      <div className={buttons.failed} role="alert">
        <p>The simulation failed: {failure}</p>
        {startOver}
      </div>
    );
  }
  if (view === null) return <Placeholder />;

  const act = (action: Action): Promise<Completion | undefined> => send((api) => api.act(action));
  const openPackets = async (line: string, call: CommandCall): Promise<void> =>
    setOpened({ line, entries: (await send((api) => api.packetsOf(call))) ?? [] });
  return (
    <div className={styles.playground} data-playground>
      <Guide exercise={exerciseOf(link)} isPaused={isPaused} view={view} onAct={act} />
      <div className={styles.clock}>
        <span role="timer" aria-label="Simulated time" data-paused={isPaused || undefined}>
          {`${(view.atMs / 1000).toFixed(1)} s`}
        </span>
        <Button text={isPaused ? 'Start clock' : 'Stop clock'} onClick={() => setPaused(!isPaused)} />
        <Button text="Skip 10 s" onClick={() => void send((api) => api.advance(SKIP_MS))} />
        {startOver}
        {isLinkable ? <CopyLink query={query} text="Copy a link" /> : <small>The run is too long for a link.</small>}
      </div>
      <div className={styles.shells}>
        {view.shells.map((shell) => (
          <Terminal key={shell.name} shell={shell} view={view} onAct={act} onPackets={openPackets} />
        ))}
      </div>
      <div className={styles.state}>
        <Servers view={view} steps={steps} onAct={act} />
        <Znodes view={view} />
      </div>
      <Suspense>{opened && <CommandPackets {...opened} view={view} onClose={() => setOpened(null)} />}</Suspense>
    </div>
  );
}

function Button({ text, ...props }: { readonly text: string } & ComponentProps<'button'>): ReactNode {
  return (
    <button type="button" className={buttons.button} {...props}>
      {text}
    </button>
  );
}
