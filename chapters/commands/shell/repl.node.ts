/** Reads the shell's commands from a terminal or a script, and prints its output around the prompt. */
import { Buffer } from 'node:buffer';
import type { Key } from 'node:readline';
import { createInterface } from 'node:readline/promises';
import { styleText } from 'node:util';
import { decodeText, markInvalidBytes } from '#commands/shell/data-format.js';
import type { Shell } from '#commands/shell/shell.js';
import { escapeControlCharacters } from '#runtime/printable.js';

const CLEAR_LINE = '\r\u001b[K';

/** Readline ends a line at these characters, so the line holds a lone surrogate in their place. */
const SEPARATOR_PLACEHOLDERS: ReadonlyMap<string, string> = new Map([
  ['\u2028', '\udc28'],
  ['\u2029', '\udc29'],
]);

/** @param stopped ends the loop before the next line */
export async function runRepl(shell: Shell, stopped: AbortSignal): Promise<void> {
  if (stopped.aborted) return;
  const isTerminal = process.stdin.isTTY === true && process.stdout.isTTY === true;
  // Read bytes, because readline would hide invalid UTF-8, and end a line at U+2028.
  if (!isTerminal) process.stdin.setEncoding('latin1');
  const decode = (line: string): string =>
    isTerminal ? markInvalidBytes(restoreSeparators(line)) : decodeText(Buffer.from(line, 'latin1'));
  const input = createInterface({
    input: process.stdin,
    ...(isTerminal && {
      output: process.stdout,
      completer: (line: string) => shell.completions(line) as Promise<[string[], string]>,
    }),
  });
  process.stdin.prependListener('keypress', (text: string, key: Key) => {
    const placeholder = SEPARATOR_PLACEHOLDERS.get(text);
    if (placeholder === undefined) return;
    // Readline ignores a control key that it does not know.
    key.ctrl = true;
    input.write(placeholder);
  });
  stopped.addEventListener('abort', () => input.close());
  let isClosed = false;
  input.on('close', () => {
    isClosed = true;
    redrawPrompt = null;
  });
  let [receivedCount, discardedCount, lineNumber] = [0, 0, 0];
  input.on('line', () => receivedCount++);
  input.on('SIGINT', () => {
    shell.interrupt();
    // Lines that were typed or pasted ahead may depend on the interrupted command.
    discardedCount = receivedCount;
    input.write(null, { ctrl: true, name: 'u' });
  });
  if (isTerminal) process.stdout.write('Type "help" to list commands and "quit" to exit. Press Tab to complete.\n');
  const displayPrompt = (): void => {
    if (!isTerminal || isClosed) return;
    input.setPrompt(shell.prompt);
    input.prompt();
    redrawPrompt = () => input.prompt(true);
  };
  displayPrompt();
  for await (const line of input) {
    if (stopped.aborted) break;
    if (++lineNumber <= discardedCount) continue;
    redrawPrompt = null;
    await shell.executeLine(decode(line));
    if (shell.hasExited) break;
    displayPrompt();
  }
  input.close();
  if (stopped.aborted && !isTerminal) shell.printError(`Stopped the script. No line after line ${lineNumber} was run.`);
}

const restoreSeparators = (line: string): string => line.replace(/\udc28/gu, '\u2028').replace(/\udc29/gu, '\u2029');

/** Redraws the prompt and the current input after asynchronous output. Null while no prompt is shown. */
let redrawPrompt: (() => void) | null = null;

/**
 * Node data is untrusted, so control characters are escaped on a terminal, where they could move the cursor or change
 * the window title. Output to a file or a pipe is left unchanged.
 */
export function createPrinter(stream: NodeJS.WriteStream, color: 'yellow' | null): (line: string) => void {
  if (!stream.isTTY) return (line) => void stream.write(`${line}\n`);
  const useColor = color !== null && !process.env.NO_COLOR;
  return (line) => {
    const text = escapeControlCharacters(line);
    if (redrawPrompt) stream.write(CLEAR_LINE);
    stream.write(`${useColor ? styleText(color, text) : text}\n`);
    redrawPrompt?.();
  };
}
