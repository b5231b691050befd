/** The workers of the pictures: each is a program of its own, and what it prints is shown with its name. */
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { spawnManaged } from '#testing/processes/child-process.node.js';
import { exitOnBrokenPipe, terminalTheme } from '../runner/report/terminal.node.js';

exitOnBrokenPipe();
export const paint = terminalTheme({ ascii: process.argv.includes('--ascii') });

/**
 * @param program a file beside this one
 * @param args what it is told besides its name
 */
export function startWorker(
  program: string,
  name: string,
  args: readonly string[] = [],
  onLine = (): void => {},
): ChildProcess {
  const path = fileURLToPath(new URL(program, import.meta.url));
  const worker = spawnManaged(process.execPath, [...process.execArgv, path, name, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  createInterface({ input: worker.stdout as Readable }).on('line', (line) => {
    say(name, line);
    onLine();
  });
  return worker;
}

export function say(name: string, text: string): void {
  console.log(`  ${paint.bold(name)}  ${text}`);
}
