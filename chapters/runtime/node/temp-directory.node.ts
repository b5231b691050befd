/** Folders that are of use to nobody when the process has ended, whatever ends it: a test may fail, or be told to stop. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onExit } from 'signal-exit';
import { absolutePath } from '#runtime/node/real-disk.node.js';

const directories = new Set<string>();
let removeExitHandler = (): void => {};

/** @returns its path in the form that a `Disk` takes */
export function createTempDirectory(): string {
  if (directories.size === 0) removeExitHandler = onExit(removeAll);
  const directory = absolutePath(mkdtempSync(join(tmpdir(), 'zoowalk-')));
  directories.add(directory);
  return directory;
}

/** Does nothing to a folder that was not made for this. */
export function removeTempDirectory(directory: string): void {
  if (!directories.delete(directory)) return;
  rmSync(directory, { recursive: true, force: true });
  if (directories.size === 0) removeExitHandler();
}

/** Other programs may end at the same moment, and still write there. */
function removeAll(): void {
  for (const directory of directories) rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}
