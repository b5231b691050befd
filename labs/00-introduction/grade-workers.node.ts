/** Starts the demos' worker processes, and prefixes each line of their output with the worker's name. */

import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { exitOnBrokenPipe } from '#runtime/node/broken-pipe.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';
import { terminalTheme } from '../runner/report/terminal.node.js';

exitOnBrokenPipe();
export const paint = terminalTheme({ ascii: process.argv.includes('--ascii') });

/**
 * @param program the name of a file in this directory
 * @param args the arguments that follow the worker's name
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
    printLine(name, line);
    onLine();
  });
  return worker;
}

export function printLine(name: string, text: string): void {
  console.log(`  ${paint.bold(name)}  ${text}`);
}
