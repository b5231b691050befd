/** What the tools of this chapter have in common: what they print, how they ask, how they end. */
import { writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Disk } from '#00-introduction/world.js';
import { sortLogNames } from '#20-data-files/file-names.js';
import type { DataDirectories } from '#32-storage/truncate-log.js';

export interface Terminal {
  out(line: string): void;
  error(line: string): void;
  /** @returns what somebody types; null when nobody can */
  prompt(question: string): Promise<string | null>;
}

/** What a tool gets from the command that it is a part of. */
export interface CommandContext {
  readonly terminal: Terminal;
  /**
   * @param data a zoo.cfg, or the folder that dataDir names there
   * @param logs the folder that dataLogDir names, if it is another one
   * @throws {ConfigError | DiskError}
   */
  directoriesOf(data: string, logs: string | undefined): DataDirectories;
  /** Whether `data` is a zoo.cfg that lets a server start without a snapshot. */
  trustsEmptySnapshot(data: string): boolean;
  /**
   * Makes an action for commander, which ends the program when `run` is done.
   * @param run returns false when something is not as it should be, and it has said so
   */
  action<A extends unknown[]>(
    run: (...args: A) => void | boolean | Promise<void> | Promise<boolean>,
  ): (...args: A) => Promise<void>;
}

/** Something is not as it should be; the message says it all. */
export class FilesError extends Error {
  override readonly name = 'FilesError';
}

/** A snapshot alone looks like all there is, though the logs may only lie elsewhere. */
export function warnIfNoLog(disk: Disk, { logDirectory }: DataDirectories, terminal: Terminal): void {
  if (sortLogNames(disk.list(logDirectory)).length > 0) return;
  terminal.error(
    `Warning: ${logDirectory} has no transaction log. If the server has a dataLogDir, name that folder after the data ` +
      'folder, or name its zoo.cfg: otherwise all that came after the snapshot is left out.',
  );
}

/** `console.log` keeps what a slow reader has not taken yet, which may be the whole of a large log. */
function printSync(line: string): void {
  const bytes = Buffer.from(`${line}\n`);
  for (let written = 0; written < bytes.length; ) {
    try {
      written += writeSync(1, bytes, written);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // The reader has seen enough, as `head` does.
      if (code === 'EPIPE') process.exit(0);
      if (code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    }
  }
}

/** One for all questions: it reads ahead, and a second one would miss that. */
let stdinLines: AsyncIterator<string> | null = null;

async function promptStdin(question: string): Promise<string | null> {
  process.stderr.write(question);
  stdinLines ??= createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  const answer = await stdinLines.next();
  return answer.done ? null : answer.value;
}

export const PROCESS_TERMINAL: Terminal = { out: printSync, error: console.error, prompt: promptStdin };
