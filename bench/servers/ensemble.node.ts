/** Several servers of one kind that are one ZooKeeper: started to be measured like one, or to lose their leader. */
import { setTimeout as sleep } from 'node:timers/promises';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/connect.node.js';
import { EnsembleUnderTest } from '#testing/processes/ensemble-under-test.node.js';
import type { BenchServer } from './bench-server.node.js';
import type { TlsSetup } from './tls.node.js';
import type { Role, Topology } from './topology.js';

export type EnsembleKind = 'ours' | 'apache';

/** As many as a server alone gets would not fit for all of them. */
const APACHE_HEAP_MB = 2048;
/** Of all members together. */
const APACHE_TOTAL_HEAP_MB = 8192;
const CONFIG = { standaloneEnabled: 'false', tickTime: '2000', initLimit: '10', syncLimit: '5', maxClientCnxns: '0' };
/** Longer than a tick. */
const MIN_LEADER_UPTIME_MS = 2500;
/** A client that takes its time would be measured, too. */
const RETRY_DELAY_MS = 5;

/** @throws {Error} (as a rejection) when they don't serve within a minute: with their logs */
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

/** @throws {Error} (as a rejection) when no member has this role */
async function portOf(ensemble: EnsembleUnderTest, role: Role): Promise<number> {
  await ensemble.waitUntilServing();
  for (const { id, clientPort } of ensemble.members.values()) {
    if ((await ensemble.modeOf(id)) === role) return clientPort;
  }
  throw new Error(`no member of the ensemble reports "Mode: ${role}"\n${ensemble.logText()}`);
}

/** What becomes of a leader: its process is killed, and its connections with it; or it says nothing more, and they stay. */
export type LeaderFault = 'dies' | 'falls silent';

/** @returns milliseconds from the end of the leader to the next write that a client sees acknowledged */
export async function measureFailover(kind: EnsembleKind, count: number, fault: LeaderFault = 'dies'): Promise<number> {
  const { ensemble, leader } = await startMembers(kind, { voters: count, observers: 0 });
  const survivors = [...ensemble.members.values()].filter(({ id }) => id !== leader);
  const connectString = survivors.map(({ clientPort }) => `127.0.0.1:${clientPort}`).join();
  const log = { info() {}, warn() {}, error() {} };
  const client = await connect(connectString, { sessionTimeoutMs: 30_000, retryDelayMs: RETRY_DELAY_MS, log });
  try {
    await client.create('/bench');
    // Servers that lose a leader whom they have only just elected take their time for the next one.
    await sleep(MIN_LEADER_UPTIME_MS);
    const startMs = performance.now();
    const killed = fault === 'dies' ? ensemble.kill(leader) : ensemble.pause(leader);
    while (!(await isAcknowledged(client.setData('/bench', '')))) {}
    const failoverMs = performance.now() - startMs;
    await killed;
    return failoverMs;
  } finally {
    await client.close().catch(() => {});
    await ensemble[Symbol.asyncDispose]();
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
