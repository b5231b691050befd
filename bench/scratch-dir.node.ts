/**
 * Temporary data directories for benchmark servers, removed however the benchmark exits. `spawnManaged` kills the
 * server processes first.
 *
 * They all live in one directory under the repository's `.scratch/`, so every server writes to the same disk. The system's
 * temporary directory is often in memory, where an fsync costs nothing.
 */
import { mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { repositoryRoot } from './repository.node.js';

let root: string | null = null;

/** Creates an empty directory. */
export function createScratchDir(name: string): string {
  if (root === null) {
    const parent = join(repositoryRoot, '.scratch');
    mkdirSync(parent, { recursive: true });
    root = mkdtempSync(join(parent, 'bench-'));
    process.once('exit', cleanUp);
    // The handlers stay installed, so that a repeated signal cannot interrupt the cleanup.
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, exitOnSignal);
  }
  return mkdtempSync(join(root, `${name}-`));
}

function cleanUp(): void {
  // Retry, because a server that was just killed may still create a file.
  if (root !== null) removeTree(root, 10);
}

function exitOnSignal(_name: string, number: number): void {
  process.exit(128 + number);
}
