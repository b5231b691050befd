/** Describes the hardware and software that a benchmark ran on. */
import { execFileSync, type StdioOptions } from 'node:child_process';
import { closeSync, fdatasyncSync, openSync, writeSync } from 'node:fs';
import { cpus, release, totalmem, type } from 'node:os';
import { join } from 'node:path';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { javaVersion } from '#tests/peers/jdk.node.js';
import { apacheVersion } from '#tests/peers/peers.node.js';
import { repositoryRoot } from '../repository.node.js';
import type { Machine } from '../results.js';
import { createScratchDir } from '../scratch-dir.node.js';

const FSYNC_FILE_BYTES = 4 << 20;
const FSYNC_WRITE_BYTES = 512;
const FSYNC_MEASURED_MS = 500;

/** Blocks for half a second to measure the fsync rate. */
export function describeMachine(withApache: boolean): Machine {
  const processors = cpus();
  return {
    cpu: processors[0]?.model.trim() ?? 'unknown',
    cores: processors.length,
    memoryBytes: totalmem(),
    kernel: `${type()} ${release()}`,
    fsyncsPerSecond: measureFsyncs(),
    node: process.version,
    java: withApache ? javaVersion() : null,
    apacheVersion: withApache ? apacheVersion() : null,
  };
}

/** @returns null if this is not a git checkout or git is not installed */
export function currentCommit(): string | null {
  try {
    const stdio: StdioOptions = ['ignore', 'pipe', 'ignore'];
    return execFileSync('git', ['rev-parse', 'HEAD'], { cwd: repositoryRoot, encoding: 'utf8', stdio }).trim();
  } catch {
    return null;
  }
}

/** Measures the disk that holds the servers' data directories. */
function measureFsyncs(): number {
  const dir = createScratchDir('fsync');
  const file = openSync(join(dir, 'zeros'), 'w');
  try {
    writeSync(file, Buffer.alloc(FSYNC_FILE_BYTES));
    fdatasyncSync(file);
    const bytes = Buffer.alloc(FSYNC_WRITE_BYTES, 'x');
    const startMs = performance.now();
    let count = 0;
    while (performance.now() - startMs < FSYNC_MEASURED_MS) {
      writeSync(file, bytes, 0, bytes.length, (count++ * FSYNC_WRITE_BYTES) % FSYNC_FILE_BYTES);
      fdatasyncSync(file);
    }
    return Math.round((count / (performance.now() - startMs)) * 1000);
  } finally {
    closeSync(file);
    removeTree(dir);
  }
}
