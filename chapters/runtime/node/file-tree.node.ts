/**
 * Replaces `cpSync` and `rmSync`. On Windows, those do nothing or abort the process if a path has a non-ASCII character,
 * as a home directory often does: `cpSync` since Node.js 22, and `rmSync` from 23 to 24.13 (nodejs/node#54476, #61067).
 */
import { copyFileSync, existsSync, lstatSync, mkdirSync, readdirSync, rmdirSync, statSync, unlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';

const RETRY_DELAY_MS = 100;

/** Copies a file or a directory, and creates the parents of `to`. Follows symbolic links. */
export function copyTree(from: string, to: string, isIncluded: (from: string) => boolean = () => true): void {
  if (!isIncluded(from)) return;
  const isDirectory = statSync(from).isDirectory();
  mkdirSync(isDirectory ? to : dirname(to), { recursive: true });
  if (isDirectory) {
    // A link may lead nowhere, as the lock that Emacs keeps beside an unsaved file does.
    const names = readdirSync(from).filter((name) => existsSync(join(from, name)));
    for (const name of names) copyTree(join(from, name), join(to, name), isIncluded);
  } else copyFileSync(from, to);
}

/**
 * Removes a file or a directory, if it exists. Does not follow symbolic links.
 * @param retries for a directory in which another process may still be writing
 */
export function removeTree(path: string, retries: number = 0): void {
  try {
    if (lstatSync(path).isDirectory()) {
      for (const name of readdirSync(path)) removeTree(join(path, name));
      rmdirSync(path);
    } else unlinkSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    if (retries === 0) throw error;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_DELAY_MS);
    removeTree(path, retries - 1);
  }
}
