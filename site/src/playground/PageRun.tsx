/** The guide and the two shells of an exercise in a page. Its clock is stopped, so a slow reader reaches no time limit. */
import type { ShellState } from '@simulator/playground/playground.js';
import { type Action, NEW_RUN, type PlaygroundLink, type TimedAction } from '@simulator/playground/playground-link.js';
import type { Completion } from '@simulator/playground/terminal.js';
import { type ReactNode, useState } from 'react';
import Placeholder from '../components/simulation/Placeholder';
import Guide, { type GuidedExercise } from './Guide';
import styles from './playground.module.css';
import Terminal from './Terminal';
import { usePlayground } from './use-playground';

export default function PageRun({ setup, ...exercise }: GuidedExercise & { readonly setup: TimedAction[] }): ReactNode {
  const [link] = useState<PlaygroundLink>({ ...NEW_RUN, servers: 1, actions: setup });
  const [steps] = useState(exercise.steps.map(({ action }) => action));
  const { view, failure, send } = usePlayground(link, true, steps);
  if (failure !== null) return <Placeholder text={`The simulation failed: ${failure}`} />;
  if (view === null) return <Placeholder />;
  const act = (action: Action): Promise<Completion | undefined> => send((api) => api.act(action));
  return (
    <div className={styles.playground}>
      <Guide
        exercise={exercise}
        isPaused
        view={view}
        onAct={act}
        onStartOver={() => void send((api) => api.open(link, steps))}
      />
      {view.shells.map((shell) => (
        <Terminal key={shell.name} shell={withoutGreeting(shell)} view={view} onAct={act} />
      ))}
    </div>
  );
}

/** The first line reports the connection as a WatchedEvent, which a newcomer would take for a watch's notification. */
function withoutGreeting(shell: ShellState): ShellState {
  return { ...shell, lines: shell.lines.filter(({ id }) => id > 0) };
}
