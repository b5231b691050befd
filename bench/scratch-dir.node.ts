/**
 * The data of the servers, which must be gone when the benchmark ends, however it ends. (`spawnManaged` sees to the
 * processes, and before this.)
 *
 * All of it lies in one temporary folder below the repository's `.scratch/`, so that every server writes to the same
 * disk.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from './repository.node.js';

let root: string | null = null;

/** A new, empty folder. */
export function createScratchDir(name: string): string {
  if (root === null) {
    const parent = join(repositoryRoot, '.scratch');
    mkdirSync(parent, { recursive: true });
    root = mkdtempSync(join(parent, 'bench-'));
    process.once('exit', cleanUp);
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, exitOnSignal);
  }
  return mkdtempSync(join(root, `${name}-`));
}

function cleanUp(): void {
  // A server that was killed a moment ago may still make a file; then this is tried again.
  if (root !== null) rmSync(root, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
}

function exitOnSignal(_name: string, number: number): void {
  process.exit(128 + number);
}
