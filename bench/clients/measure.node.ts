/**
 * The client benchmark: compares client libraries against the same server. In each round, the clients run one at a
 * time, each in its own process. A client becomes CPU-bound long before the server does.
 */
import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { peers, systemPython } from '#tests/peers/peers.node.js';
import type { Progress } from '../interleave.node.js';
import { repositoryRoot, TSX_ARGS } from '../repository.node.js';
import type { ClientResult, MeasurementSeries, Settings } from '../results.js';
import { repeatRounds } from '../rounds.node.js';
import { startServer } from '../servers/bench-server.node.js';
import { type ClientMetrics, type ClientWorkload, clientOperations } from './client-workload.js';

const OUTSTANDING = [1, 100];
const THIRD_PARTY_CLIENTS = ['node-zookeeper-client', 'zookeeper'];

/** Returns the installed clients, ours first. */
export function installedClients(): string[] {
  const require = createRequire(import.meta.url);
  const isInstalled = (name: string): boolean => {
    try {
      return require.resolve(name) !== '';
    } catch {
      return false;
    }
  };
  return ['ours', ...THIRD_PARTY_CLIENTS.filter(isInstalled), ...(peers.kazoo.isInstalled() ? ['kazoo'] : [])];
}

/** @throws {Error} (as a rejection) if a client fails; the message includes its output */
export async function measureClients(
  settings: Settings,
  progress: Progress,
): Promise<MeasurementSeries<ClientResult>[]> {
  const clients = installedClients();
  for (const missing of THIRD_PARTY_CLIENTS.filter((name) => !clients.includes(name))) {
    progress(`skipping ${missing}, which is not installed; install it with: npm install --no-save ${missing}`);
  }
  const server = await startServer('ours');
  const port = server.members[0]?.port ?? 0;
  const { warmUpSeconds, measuredSeconds: seconds, rounds } = settings;
  const loads: ClientWorkload[] = OUTSTANDING.flatMap((outstanding) =>
    clientOperations.map((operation) => ({ operation, outstanding, warmUpSeconds, seconds })),
  );
  const measured: MeasurementSeries<ClientResult>[] = [];
  for (const work of [...loads, { operation: 'watches', outstanding: 100, warmUpSeconds, seconds } as const]) {
    const name = `${work.operation} ${work.outstanding}`;
    const roundResults = await repeatRounds(rounds, clients, async (client, round) => {
      progress(`${name}: round ${round} of ${rounds}, ${client}`);
      return { client, ...(await runDriver(client, port, work)) };
    });
    measured.push({ name, rounds: roundResults });
  }
  await server.stop();
  return measured;
}

export async function runDriver(client: string, port: number, work: ClientWorkload): Promise<ClientMetrics> {
  const program = (name: string): string => join(repositoryRoot, 'bench/clients', name);
  const [command, ...args] =
    client === 'kazoo'
      ? [systemPython, program('drive.py')]
      : [process.execPath, '--expose-gc', ...TSX_ARGS, program('drive.node.ts')];
  const { stdout } = await promisify(execFile)(command, [...args, client, `${port}`, JSON.stringify(work)]);
  // Some clients print log lines before the result.
  return JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as ClientMetrics;
}
