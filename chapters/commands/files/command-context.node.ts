/** Shared by the `zoowalk files` subcommands: terminal output, prompts and error reporting. */
import { writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Disk } from '#00-introduction/world.js';
import { sortLogNames } from '#20-data-files/file-names.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';

export interface Terminal {
  out(line: string): void;
  error(line: string): void;
  /** @returns the line that the user entered, or null at the end of input */
  prompt(question: string): Promise<string | null>;
}

/** The dependencies that the `files` command passes to each subcommand. */
export interface CommandContext {
  readonly terminal: Terminal;
  /**
   * @param data a zoo.cfg file, or the dataDir directory
   * @param logs the dataLogDir directory, if it differs from dataDir
   * @throws {ConfigError | DiskError}
   */
  directoriesOf(data: string, logs: string | undefined): DataDirectories;
  /**
   * Wraps `run` as a commander action that reports the exit code when `run` finishes.
   * @param run returns false for a failure that it has already reported
   */
  action<A extends unknown[]>(
    run: (...args: A) => void | boolean | Promise<void> | Promise<boolean>,
  ): (...args: A) => Promise<void>;
}

/** An expected failure. Its message is printed without a stack trace. */
export class FilesError extends Error {
  override readonly name = 'FilesError';
}

/**
 * Without this warning, a snapshot alone would look like the complete data even if the logs are in another directory.
 */
export function warnIfNoLog(disk: Disk, { logDirectory }: DataDirectories, terminal: Terminal): void {
  if (sortLogNames(disk.list(logDirectory)).length > 0) return;
  terminal.error(
    `Warning: ${logDirectory} has no transaction log. If the server has a dataLogDir, pass that directory as the second ` +
      'argument, or pass the zoo.cfg. Otherwise all transactions after the snapshot are omitted.',
  );
}

let isStdoutClosed = false;

/** Blocks for back-pressure. `console.log` would buffer for a slow reader, possibly the dump of an entire large log. */
function printSync(line: string): void {
  if (isStdoutClosed) return;
  const bytes = Buffer.from(`${line}\n`);
  for (let written = 0; written < bytes.length;) {
    try {
      written += writeSync(1, bytes, written);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // The reader closed the pipe early, as `head` does. The command continues, because its exit code still matters.
      isStdoutClosed = code === 'EPIPE';
      if (isStdoutClosed) return;
      if (code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    }
  }
}

/** Shared by all prompts, because a readline interface buffers input that a second one would miss. */
let stdinLines: AsyncIterator<string> | null = null;

async function promptStdin(question: string): Promise<string | null> {
  process.stderr.write(question);
  stdinLines ??= createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  const answer = await stdinLines.next();
  return answer.done ? null : answer.value;
}

export const PROCESS_TERMINAL: Terminal = { out: printSync, error: console.error, prompt: promptStdin };
