/**
 * A shell's input line, with history, completion and Ctrl-C. It is a plain input, because a terminal emulator would
 * serve phones and screen readers worse.
 */
import type { ShellState } from '@simulator/playground/playground.js';
import { type Action, commandsOf, MAX_LINE_LENGTH } from '@simulator/playground/playground-link.js';
import type { Completion } from '@simulator/playground/terminal.js';
import { type ClipboardEvent, type FormEvent, type KeyboardEvent, type ReactNode, useState } from 'react';
import styles from './playground.module.css';

interface Props {
  readonly shell: ShellState;
  readonly hint: string;
  /** Oldest first. */
  readonly history: readonly string[];
  readonly act: (kind: Action['kind'], text?: string) => void;
  readonly complete: (line: string) => Promise<Completion | undefined>;
}

interface Editing {
  readonly line: string;
  /** How far back in the history the line is, and what the reader had typed before going back. */
  readonly recalled?: { readonly depth: number; readonly draft: string };
  /** Set from the moment that the line is completed until it is edited. */
  readonly candidates?: readonly string[];
}

export default function CommandInput({ shell, hint, history, act, complete }: Props): ReactNode {
  const [{ line, recalled, candidates }, setEditing] = useState<Editing>({ line: '' });
  const run = (commands: readonly string[]): void => {
    if (commands.length === 0 && !shell.isRunning) act('start');
    for (const command of commands) act('type', command);
    setEditing({ line: '' });
  };
  const recall = (steps: number): void => {
    const { depth: from = 0, draft = line } = recalled ?? {};
    const depth = Math.max(0, Math.min(from + steps, history.length));
    setEditing({ line: history[history.length - depth] ?? draft, recalled: { depth, draft } });
  };
  const completeLine = async (): Promise<void> => {
    setEditing({ line, candidates: [] });
    const completion = await complete(line);
    setEditing((now) => (now.line === line && completion ? completed(line, completion) : now));
  };
  const interrupt = (): void => {
    if (shell.isBusy) act('interrupt');
    setEditing({ line: '' });
  };
  const onKeyDown = (event: KeyboardEvent<HTMLInputElement>): void => {
    const { key, ctrlKey, shiftKey, currentTarget, nativeEvent } = event;
    // An input method uses the same keys to choose among its candidates.
    if (nativeEvent.isComposing) return;
    if (key === 'ArrowUp' || key === 'ArrowDown') recall(key === 'ArrowUp' ? 1 : -1);
    // Tab completes once, and then moves the focus, so that the keyboard is not trapped.
    else if (key === 'Tab' && !shiftKey && line !== '' && candidates === undefined) void completeLine();
    else if (key === 'c' && ctrlKey && currentTarget.selectionStart === currentTarget.selectionEnd) interrupt();
    else return;
    event.preventDefault();
  };
  const onPaste = (event: ClipboardEvent): void => {
    const text = event.clipboardData.getData('text').trim();
    const commands = commandsOf(line + text);
    if (!text.includes('\n') || commands.some(({ length }) => length > MAX_LINE_LENGTH)) return;
    event.preventDefault();
    run(commands);
  };
  const onSubmit = (event: FormEvent): void => {
    event.preventDefault();
    run(commandsOf(line));
  };
  return (
    <form className={styles.input} onSubmit={onSubmit}>
      <output translate="no">{candidates?.join('  ')}</output>
      <label>
        <span className={styles.prompt} translate="no">
          {shell.isBusy ? '' : shell.prompt}
        </span>
        <input
          aria-label={`Command for ${shell.name}`}
          placeholder={hint}
          value={line}
          maxLength={MAX_LINE_LENGTH}
          onChange={({ target }) => setEditing({ line: target.value })}
          onKeyDown={onKeyDown}
          onPaste={onPaste}
          autoCapitalize="none"
          autoComplete="off"
          autoCorrect="off"
          enterKeyHint="send"
          spellCheck={false}
        />
      </label>
      <Key text="Tab" onPress={() => void completeLine()} />
      <Key text="↑" name="Previous command" onPress={() => recall(1)} />
      {shell.isBusy && <Key text="Ctrl-C" onPress={interrupt} />}
    </form>
  );
}

/** A key that phones lack. Pressing it leaves the focus in the input, so that the phone's keyboard stays open. */
function Key(props: { readonly text: string; readonly name?: string; readonly onPress: () => void }): ReactNode {
  const { text, name, onPress } = props;
  return (
    <button type="button" aria-label={name} onMouseDown={(event) => event.preventDefault()} onClick={onPress}>
      {text}
    </button>
  );
}

/** Extends the last word by what all candidates have in common, and lists them if there are several. */
function completed(line: string, [candidates, word]: Completion): Editing {
  let prefix = candidates[0] ?? word;
  while (!candidates.every((candidate) => candidate.startsWith(prefix))) prefix = prefix.slice(0, -1);
  return {
    line: (line.slice(0, line.length - word.length) + prefix).slice(0, MAX_LINE_LENGTH),
    candidates: candidates.length > 1 ? candidates : [],
  };
}
