/** One shell: its server, its faults, its transcript and its input. */
import type { PlaygroundView, ShellState } from '@simulator/playground/playground.js';
import type { Action } from '@simulator/playground/playground-link.js';
import type { CommandCall, Completion } from '@simulator/playground/terminal.js';
import { type PointerEvent, type ReactNode, useLayoutEffect, useRef } from 'react';
import CommandInput from './CommandInput';
import styles from './playground.module.css';
import { FaultButtons, formatCountdown } from './Servers';

interface Props {
  readonly shell: ShellState;
  readonly view: PlaygroundView;
  readonly onAct: (action: Action) => Promise<Completion | undefined>;
  /** Absent in a page's text, where a shell has no packets or faults, and adds no heading or landmark. */
  readonly onPackets?: (line: string, call: CommandCall) => void;
}

export default function Terminal({ shell, view, onAct, onPackets }: Props): ReactNode {
  const { name, lines } = shell;
  const isInPlayground = onPackets !== undefined;
  const title = `${name} ${shell.server === null ? 'has no server' : `on ${shell.server}`}`;
  const act = (kind: Action['kind'], text = ''): void => void onAct({ kind, machine: name, text });
  const log = useRef<HTMLDivElement>(null);
  const lastId = lines.at(-1)?.id;
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new line is the reason to scroll
  useLayoutEffect(() => void log.current?.scrollTo({ top: log.current.scrollHeight }), [lastId]);
  return (
    <section className={styles.terminal} aria-label={isInPlayground ? `Shell ${name}` : undefined}>
      <header>
        {isInPlayground ? <h2>{title}</h2> : name}
        {isInPlayground && <FaultButtons machine={shell} onAct={onAct} />}
      </header>
      <div
        ref={log}
        role="log"
        aria-label={`Transcript of ${name}`}
        translate="no"
        // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable
        tabIndex={0}
        onPointerUp={focusInput}
      >
        {lines.map(({ id, kind, text, call }) => (
          <div key={id} data-line={kind}>
            {call && onPackets && (
              <button type="button" aria-label={`Packets of ${text}`} onClick={() => onPackets(text, call)}>
                packets
              </button>
            )}
            {call && <span className={styles.prompt}>{call.prompt}</span>}
            <span data-text>{text}</span>
          </div>
        ))}
      </div>
      <CommandInput
        shell={shell}
        hint={hintOf(shell, view)}
        history={view.actions
          .filter(({ kind, machine }) => kind === 'type' && machine === name)
          .map(({ text }) => text)}
        act={act}
        complete={(text) => onAct({ kind: 'complete', machine: name, text })}
      />
    </section>
  );
}

/** As in a terminal, a click that selects no text lets the reader type. A touch would open a phone's keyboard. */
function focusInput({ pointerType, target, currentTarget }: PointerEvent): void {
  if (pointerType === 'mouse' && getSelection()?.isCollapsed && !(target instanceof HTMLButtonElement))
    currentTarget.parentElement?.querySelector('input')?.focus();
}

/** It suggests `connect` only if that can succeed, and otherwise names what has to change first. */
function hintOf(shell: ShellState, { sessions }: PlaygroundView): string {
  const { name, isRunning, isPaused, isPartitioned, isBusy, prompt, host, server, available } = shell;
  const session = sessions.find(({ client }) => client === name);
  if (!isRunning)
    return session ? `Session expires in ${formatCountdown(session.dueInMs)}` : 'Enter starts a new shell';
  if (isPaused) return 'The process is paused';
  if (server !== null) return isBusy ? 'Waiting …' : 'Type a command';
  if (isPartitioned) return 'Heal the partition';
  if (available.length === 0) return 'No server is available';
  if (!available.some((each) => host.includes(each))) return `Type connect ${available.join()}`;
  return !isBusy && /\((LOST|CLOSED)\)/.test(prompt ?? '') ? 'No session: type connect' : 'Connecting …';
}
