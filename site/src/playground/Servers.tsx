/** The servers with their network and the buttons that break them, and the znodes and sessions that they hold. */
import type { Link, PictureStep } from '@simulator/player/story/story.js';
import type { MachineState, PlaygroundView } from '@simulator/playground/playground.js';
import { type Action, PAUSE_MS, SHELLS } from '@simulator/playground/playground-link.js';
import { type ReactNode, useState } from 'react';
import Picture from '../components/simulation/story/Picture';
import buttons from '../components/simulation/styles.module.css';
import Tree from '../components/simulation/views/Tree';
import styles from './playground.module.css';

interface Props {
  readonly view: PlaygroundView;
  readonly steps: readonly PictureStep[];
  readonly onAct: (action: Action) => void;
}

export default function Servers({ view: { servers }, steps, onAct }: Props): ReactNode {
  // Each shell stays beside the server that it starts on.
  const [layout] = useState(() => {
    const links = SHELLS.map(
      (from, index): Link => ({ from, to: `zoo${(index % servers.length) + 1}`, state: 'idle' }),
    );
    return steps.map((step) => ({ ...step, scene: { ...step.scene, links } }));
  });
  return (
    <section className={styles.servers} aria-label="Servers">
      <div>
        <Picture
          steps={steps}
          layout={layout}
          index={steps.length - 1}
          onLinkClick={({ from, to, state }) =>
            onAct({ kind: state === 'cut' ? 'join' : 'cut', machine: from, text: to })
          }
        />
      </div>
      <div>
        {servers.map((server) => (
          <p key={server.name}>
            <b>{server.name}</b>
            <FaultButtons machine={server} onAct={onAct} />
          </p>
        ))}
        <small>Click a link to cut or heal it.</small>
      </div>
    </section>
  );
}

export function FaultButtons(props: { readonly machine: MachineState; readonly onAct: Props['onAct'] }): ReactNode {
  const { name, isRunning, isPaused, isPartitioned } = props.machine;
  const button = (kind: Action['kind'], text: string, isDisabled = false): ReactNode => (
    <button
      type="button"
      className={buttons.button}
      aria-label={`${text}: ${name}`}
      disabled={isDisabled}
      onClick={() => props.onAct({ kind, machine: name, text: '' })}
    >
      {text}
    </button>
  );
  return (
    <span className={styles.faults}>
      {isRunning ? button('kill', 'Kill') : button('start', 'Restart')}
      {button('pause', isPaused ? 'Paused' : `Pause ${PAUSE_MS / 1000} s`, isPaused || !isRunning)}
      {isPartitioned ? button('heal', 'Heal') : button('partition', 'Partition')}
    </span>
  );
}

export const formatCountdown = (dueInMs: number): string => `${Math.max(0, Math.ceil(dueInMs / 1000))}\u00a0s`;

export function Znodes({ view: { servers, sessions } }: Pick<Props, 'view'>): ReactNode {
  const replicas = new Map(servers.flatMap(({ name, view }) => (view === null ? [] : [[name, view] as const])));
  const deadlines = sessions.map(({ client, dueInMs }) => `${client} in ${formatCountdown(dueInMs)}`).sort();
  return (
    <section className={styles.znodes} aria-label="Znodes">
      <h2>Znodes, with their owners and watches</h2>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable */}
      <div tabIndex={0}>
        <Tree replicas={replicas} previous={replicas} />
      </div>
      <p data-sessions>
        {deadlines.length > 0
          ? `Sessions expire unless a ping arrives: ${deadlines.join(', ')}.`
          : 'No session is due to expire.'}
      </p>
    </section>
  );
}
