/** What an operator runs against one member: admin commands, the purge tool and cleanup scripts. */
import type { Buffer } from 'node:buffer';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { logsFrom, type SnapshotFileName, sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { isPlausibleSnapshot } from '#20-data-files/snapshot-format.js';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';
import { Violation } from '#tests/faults/violation.node.js';
import type { Deployment } from '#tests/operations/deployment.node.js';
import { runJava } from '#tests/peers/java.node.js';
import { HANG_TIMEOUT_MS, type RunResult, runProgram } from '#tests/processes/child-process.node.js';

/** The status with which a Zoowalk member declines a restore that it cannot replicate. */
const REFUSED = 409;

export async function requestSnapshot(deployment: Deployment, id: number, isStreaming: boolean): Promise<Response> {
  return requireOk(id, await adminRequest(deployment, id, `snapshot?streaming=${isStreaming}`));
}

/** @returns false if the member refused */
export async function postSnapshot(deployment: Deployment, id: number, snapshot: Buffer): Promise<boolean> {
  const response = await adminRequest(deployment, id, 'restore', { method: 'POST', body: new Uint8Array(snapshot) });
  if (response.status === REFUSED) return false;
  await requireOk(id, response);
  return true;
}

export async function purge(deployment: Deployment, id: number): Promise<void> {
  const program = deployment.programOf(id);
  const [dataDir, dataLogDir] = [deployment.dataDir(id), deployment.dataLogDir(id)];
  const result =
    program === 'apache'
      ? await runJava(['org.apache.zookeeper.server.PurgeTxnLog', dataLogDir, dataDir, '-n', '3'])
      : await runProgram(process.execPath, [...program, 'purge', dataDir, dataLogDir, '-n', '3']);
  requireSuccess('purge', result);
}

export async function keepNewest(deployment: Deployment, id: number): Promise<void> {
  const script = 'cd "$1" && ls -t "$2".* | tail -n +4 | xargs rm -f';
  await shell(script, deployment.logDirectory(id), 'log');
  await shell(script, deployment.snapshotDirectory(id), 'snapshot');
}

export function keepNeeded(deployment: Deployment, id: number): void {
  const [snapshotDirectory, logDirectory] = [deployment.snapshotDirectory(id), deployment.logDirectory(id)];
  const newest = newestSnapshot(snapshotDirectory);
  for (const { name, zxid } of sortSnapshotNames(readdirSync(snapshotDirectory))) {
    if (zxid < newest.zxid) removeTree(join(snapshotDirectory, name));
  }
  const logs = sortLogNames(readdirSync(logDirectory));
  const needed = logsFrom(logs, newest.zxid);
  for (const log of logs) if (!needed.includes(log)) removeTree(join(logDirectory, log.name));
}

/** Skips incomplete files, because Apache writes a snapshot under its final name. */
export function newestSnapshot(directory: string): SnapshotFileName {
  const newest = sortSnapshotNames(readdirSync(directory)).find(({ name }) => {
    const file = new RealDisk().open(join(directory, name), 'read');
    try {
      return isPlausibleSnapshot(file);
    } finally {
      file.close();
    }
  });
  if (!newest) throw new Violation('files', `${directory} has no complete snapshot`);
  return newest;
}

/** Uses cp, which skips the holes in Apache's preallocated logs. */
export function copyFiles(kind: 'snapshot' | 'log', from: string, to: string): Promise<void> {
  return shell('for file in "$1/$2".*; do cp "$file" "$3" || [ ! -e "$file" ] || exit; done', from, kind, to);
}

export async function shell(script: string, ...args: readonly string[]): Promise<void> {
  requireSuccess(script, await runProgram('sh', ['-c', script, 'sh', ...args]));
}

function adminRequest(deployment: Deployment, id: number, command: string, init: RequestInit = {}): Promise<Response> {
  return fetch(`http://127.0.0.1:${deployment.adminPorts.get(id)}/commands/${command}`, {
    ...init,
    // A pooled connection would not survive a restart.
    headers: { Authorization: 'digest root:secret', 'Content-Type': 'application/octet-stream', Connection: 'close' },
    signal: AbortSignal.timeout(HANG_TIMEOUT_MS),
  });
}

async function requireOk(id: number, response: Response): Promise<Response> {
  if (response.ok) return response;
  throw new Violation(
    'command',
    `member ${id} answered ${response.url} with ${response.status}: ${await response.text()}`,
  );
}

function requireSuccess(command: string, { exitCode, stdout, stderr }: RunResult): void {
  if (exitCode !== 0) throw new Violation('command', `${command} exited with ${exitCode}:\n${stdout}${stderr}`);
}
