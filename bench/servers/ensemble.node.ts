/** Starts an ensemble of Zoowalk or Apache servers, either to run loads against it or to measure its failover time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/connect.node.js';
import { EnsembleUnderTest } from '#testing/processes/ensemble-under-test.node.js';
import type { BenchServer } from './bench-server.node.js';
import type { TlsSetup } from './tls.node.js';
import type { Role, Topology } from './topology.js';

export type EnsembleKind = 'ours' | 'apache';

/** Smaller than a standalone server's heap, so that all members fit in memory. */
const APACHE_HEAP_MB = 2048;
/** The limit for all members combined. */
const APACHE_TOTAL_HEAP_MB = 8192;
const CONFIG = { standaloneEnabled: 'false', tickTime: '2000', initLimit: '10', syncLimit: '5', maxClientCnxns: '0' };
/** Longer than a tick. */
const MIN_LEADER_UPTIME_MS = 2500;
/** Short, because the client's retry delay counts toward the measured failover time. */
const RETRY_DELAY_MS = 5;

/** @throws {Error} (as a rejection) if the ensemble is not serving within a minute; the message includes the logs */
export async function startEnsemble(kind: EnsembleKind, topology: Topology, tls?: TlsSetup): Promise<BenchServer> {
  const startMs = performance.now();
  const { ensemble } = await startMembers(kind, topology, tls?.config);
  const startUpMs = performance.now() - startMs;
  const members = [...ensemble.members.values()].map(({ id, clientPort }) => ({
    pid: ensemble.pidOf(id),
    port: clientPort,
  }));
  const stop = (): Promise<void> => ensemble[Symbol.asyncDispose]();
  return {
    kind,
    members,
    dataDir: null,
    caCert: tls?.caCert,
    startUpMs,
    portOf: (role) => portOf(ensemble, role),
    lastOutput: () => ensemble.logText().split('\n').slice(-10).join('\n'),
    stop,
  };
}

/** @throws {Error} (as a rejection) if no member has this role */
async function portOf(ensemble: EnsembleUnderTest, role: Role): Promise<number> {
  await ensemble.waitUntilServing();
  for (const { id, clientPort } of ensemble.members.values()) {
    if ((await ensemble.modeOf(id)) === role) return clientPort;
  }
  throw new Error(`no member of the ensemble reports "Mode: ${role}"\n${ensemble.logText()}`);
}

/** A crash kills the leader's process, which closes its connections. A pause stops the process and leaves them open. */
export type LeaderFault = 'crash' | 'pause';

/** @returns milliseconds from the leader's failure to the next acknowledged write */
export async function measureFailover(
  kind: EnsembleKind,
  count: number,
  fault: LeaderFault = 'crash',
): Promise<number> {
  const { ensemble, leader } = await startMembers(kind, { voters: count, observers: 0 });
  try {
    return await timeFailover(ensemble, leader, fault);
  } finally {
    await ensemble[Symbol.asyncDispose]();
  }
}

/** Like `measureFailover`, on an ensemble that is running. The old leader stays down. */
export async function timeFailover(
  ensemble: EnsembleUnderTest,
  leader: number,
  fault: LeaderFault = 'crash',
): Promise<number> {
  const survivors = [...ensemble.members.values()].filter(({ id }) => id !== leader);
  const connectString = survivors.map(({ clientPort }) => `127.0.0.1:${clientPort}`).join();
  const log = { info() {}, warn() {}, error() {} };
  const client = await connect(connectString, { sessionTimeoutMs: 30_000, retryDelayMs: RETRY_DELAY_MS, log });
  try {
    if ((await client.exists('/bench')) === null) await client.create('/bench');
    // Servers delay the next election if they lose a leader that they have only just elected.
    await sleep(MIN_LEADER_UPTIME_MS);
    const startMs = performance.now();
    const killed = fault === 'crash' ? ensemble.kill(leader) : ensemble.pause(leader);
    while (!(await isAcknowledged(client.setData('/bench', '')))) {}
    const failoverMs = performance.now() - startMs;
    await killed;
    return failoverMs;
  } finally {
    await client.close().catch(() => {});
  }
}

async function startMembers(
  kind: EnsembleKind,
  { voters, observers }: Topology,
  config: Readonly<Record<string, string>> = {},
): Promise<{ ensemble: EnsembleUnderTest; leader: number }> {
  const ids = Array.from({ length: voters + observers }, (_, index) => index + 1);
  const ensemble = await EnsembleUnderTest.plan(ids.slice(0, voters), ids.slice(voters), { ...CONFIG, ...config });
  const heapMb = Math.min(APACHE_HEAP_MB, Math.floor(APACHE_TOTAL_HEAP_MB / ids.length));
  const apache = { heapMb, javaOptions: [], logLevel: 'error' } as const;
  await Promise.all(ids.map((id) => (kind === 'ours' ? ensemble.startZoowalk(id) : ensemble.startApache(id, apache))));
  return { ensemble, leader: await ensemble.waitUntilServing() };
}

const isAcknowledged = (write: Promise<unknown>): Promise<boolean> =>
  write.then(
    () => true,
    (error) => {
      if (error instanceof KeeperException) return false;
      throw error;
    },
  );
