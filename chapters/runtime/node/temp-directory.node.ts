/** Folders that are of use to nobody when the process has ended, whatever ends it: a test may fail, or be told to stop. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onExit } from 'signal-exit';
import { absolutePath } from '#runtime/node/real-disk.node.js';

const folders = new Set<string>();
let ignoreExit = (): void => {};

/** @returns its path in the form that a `Disk` takes */
export function makeThrowawayFolder(): string {
  if (folders.size === 0) ignoreExit = onExit(removeAll);
  const folder = absolutePath(mkdtempSync(join(tmpdir(), 'zoowalk-')));
  folders.add(folder);
  return folder;
}

/** Does nothing to a folder that was not made for this. */
export function removeThrowawayFolder(folder: string): void {
  if (!folders.delete(folder)) return;
  rmSync(folder, { recursive: true, force: true });
  if (folders.size === 0) ignoreExit();
}

/** Other programs may end at the same moment, and still write there. */
function removeAll(): void {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}
