/**
 * Clients beside each other, with the same server: each in a process of its own, one after the other, round by round. What a
 * client can do is limited by its own processor long before the server is.
 */
import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { peers, systemPython } from '#testing/peers/peers.node.js';
import type { Progress } from '../interleave.node.js';
import { repository, TYPESCRIPT } from '../repository.node.js';
import type { ClientResult, Measured, Settings } from '../results.js';
import { startServer } from '../servers/bench-server.node.js';
import { type ClientFigures, type ClientWork, clientOperations } from './client-workload.js';

const OUTSTANDING = [1, 100];
const OTHERS = ['node-zookeeper-client', 'zookeeper'];

/** Those that are installed here, ours first. */
export function measurableClients(): string[] {
  const require = createRequire(import.meta.url);
  const isInstalled = (name: string): boolean => {
    try {
      return require.resolve(name) !== '';
    } catch {
      return false;
    }
  };
  return ['ours', ...OTHERS.filter(isInstalled), ...(peers.kazoo.isInstalled() ? ['kazoo'] : [])];
}

/** @throws {Error} (as a rejection) when a client fails: the message has what it printed */
export async function measureClients(settings: Settings, progress: Progress): Promise<Measured<ClientResult>[]> {
  const clients = measurableClients();
  for (const missing of OTHERS.filter((name) => !clients.includes(name))) {
    progress(`${missing} is not installed, and left out; get it with: npm install --no-save ${missing}`);
  }
  const server = await startServer('ours');
  const port = server.members[0]?.port ?? 0;
  const { warmUpSeconds, measuredSeconds: seconds, rounds } = settings;
  const loads: ClientWork[] = OUTSTANDING.flatMap((outstanding) =>
    clientOperations.map((operation) => ({ operation, outstanding, warmUpSeconds, seconds })),
  );
  const measured: Measured<ClientResult>[] = [];
  for (const work of [...loads, { operation: 'watches', outstanding: 100, warmUpSeconds, seconds } as const]) {
    const name = `${work.operation} ${work.outstanding}`;
    const found: ClientResult[][] = [];
    for (let round = 0; round < rounds; round++) {
      const results: ClientResult[] = [];
      for (const client of clients) results.push({ client, ...(await drive(client, port, work)) });
      found.push(results);
      progress(`${name}, round ${round + 1} of ${rounds}`);
    }
    measured.push({ name, rounds: found });
  }
  await server.stop();
  return measured;
}

async function drive(client: string, port: number, work: ClientWork): Promise<ClientFigures> {
  const program = (name: string): string => join(repository, 'bench/clients', name);
  const [command, ...args] =
    client === 'kazoo'
      ? [systemPython, program('drive.py')]
      : [process.execPath, '--expose-gc', ...TYPESCRIPT, program('drive.node.ts')];
  const { stdout } = await promisify(execFile)(command, [...args, client, `${port}`, JSON.stringify(work)]);
  // Some of them print other things first.
  return JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as ClientFigures;
}
