/** Copies and removes directory trees. */
import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Copies a file or a directory, and creates the parents of `to`. Follows symbolic links. On Windows, `cpSync` does nothing
 * or aborts the process if a path has a non-ASCII character, as a home directory often does (nodejs/node#54476).
 */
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
  rmSync(path, { recursive: true, force: true, maxRetries: retries });
}
