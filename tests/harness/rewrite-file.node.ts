/** Rewrites a file that other processes may be reading or rewriting. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { removeTree } from '#runtime/node/file-tree.node.js';

const RETRY_MS = 10;

/**
 * Uses Git's protocol: a lock file excludes other writers, receives the new text, and replaces the file in one rename.
 * @throws if the lock is not released within `timeoutMs`
 */
export function rewriteFile(path: string, rewrite: (text: string) => string, timeoutMs = 30_000): void {
  const lockPath = `${path}.lock`;
  for (let waitedMs = 0; !tryCreate(lockPath); waitedMs += RETRY_MS) {
    if (waitedMs >= timeoutMs) throw new Error(`${path} is locked. If no other update is running, delete ${lockPath}.`);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
  }
  try {
    writeFileSync(lockPath, rewrite(readFileSync(path, 'utf8')));
    renameSync(lockPath, path);
  } catch (error) {
    removeTree(lockPath);
    throw error;
  }
}

function tryCreate(path: string): boolean {
  try {
    writeFileSync(path, '', { flag: 'wx' });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}
