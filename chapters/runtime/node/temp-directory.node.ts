/** Temporary directories that are removed when the process exits, even if a test fails or a signal stops it. */

import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onExit } from 'signal-exit';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';

const directories = new Set<string>();
let removeExitHandler = (): void => {};

/** @returns the directory's path, in the form that a `Disk` expects */
export function createTempDirectory(parent: string = tmpdir()): string {
  if (directories.size === 0) removeExitHandler = onExit(removeAll);
  const directory = absolutePath(mkdtempSync(join(parent, 'zoowalk-')));
  directories.add(directory);
  return directory;
}

/** Does nothing unless `createTempDirectory` created the directory. */
export function removeTempDirectory(directory: string, retries: number = 0): void {
  if (!directories.delete(directory)) return;
  removeTree(directory, retries);
  if (directories.size === 0) removeExitHandler();
}

/** Retries, because other processes that are exiting at the same time may still be writing there. */
function removeAll(): void {
  for (const directory of directories) removeTree(directory, 5);
}
