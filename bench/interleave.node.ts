/**
 * Runs the same loads against several servers in interleaved order: A B A B A B. All servers stay up, but only one is
 * under load at a time. Background activity on the machine changes slowly, so it affects every server in a round
 * equally.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuSecondsOf, rssBytesOf } from '#tests/processes/process-stat.node.js';
import { formatLoad, type Load, type LoadResult } from './load/load-plan.js';
import { runLoad } from './load/run-load.node.js';
import {
  DEFAULT_SETTINGS,
  type FailoverResult,
  type MeasurementSeries,
  MIN_FAILOVER_MEMBERS,
  type Settings,
  type StartUpResult,
} from './results.js';
import { type BenchServer, startServer } from './servers/bench-server.node.js';
import { type Competitor, isCanned, nameOf } from './servers/competitors.node.js';
import { startEnsemble } from './servers/ensemble.node.js';
import { measureFailover } from './servers/failover.node.js';
import { createTlsSetup, type TlsSetup } from './servers/tls.node.js';
import { isStandalone, type Role, rolesOf, type Topology } from './servers/topology.js';

/** The initial warm-up of a newly started server, at a load high enough to exercise all of its hot paths. */
const FIRST_WARM_UP_LOAD: Load = { sessions: 10, outstanding: 16 };

/** A server is idle when it uses less than this fraction of a core over one polling interval. */
const IDLE_CORES = 0.05;
const IDLE_POLL_INTERVAL_MS = 200;
const IDLE_TIMEOUT_MS = 5_000;

export type Progress = (text: string) => void;

/** A workload and the topology to run it on. */
export interface WorkloadSetup {
  readonly workload: string;
  readonly topology: Topology;
}

/**
 * Measures one workload at several loads. Starts the servers with empty data directories and stops them afterward.
 * @param name the prefix of each result's name; the load is appended
 * @param onResult called after the last round of each load
 * @throws {Error} (as a rejection) if a server does not reply, or replies with an error
 */
export async function interleaveLoads(
  name: string,
  { workload, topology }: WorkloadSetup,
  loads: readonly Load[],
  kinds: readonly Competitor[],
  settings: Settings,
  progress: Progress,
  onResult: (result: MeasurementSeries<LoadResult>) => void,
): Promise<void> {
  const { firstWarmUpSeconds = DEFAULT_SETTINGS.firstWarmUpSeconds } = settings;
  const tls = settings.isTls ? createTlsSetup() : undefined;
  const servers: BenchServer[] = [];
  for (const kind of kinds) {
    progress(`${name}: starting and warming up ${nameOf(kind)}`);
    const server = await startServers(kind, topology, tls);
    servers.push(server);
    // All of it counts as measured, because a short measured interval fails if the cold server pauses during it.
    await loadServer(server, workload, FIRST_WARM_UP_LOAD, 0, firstWarmUpSeconds * 1000);
  }
  const roles = settings.isPerRole ? rolesOf(topology) : [undefined];
  for (const { load, role } of loads.flatMap((load) => roles.map((role) => ({ load, role })))) {
    const title = `${name} ${formatLoad(load)}${role ? ` ${role}` : ''}`;
    const rounds: LoadResult[][] = [];
    for (let round = 1; round <= settings.rounds; round++) {
      const results: LoadResult[] = [];
      for (const server of servers) {
        progress(`${title}: round ${round} of ${settings.rounds}, ${server.kind}`);
        await waitUntilIdle(servers.flatMap(pidsOf));
        const { warmUpSeconds, measuredSeconds, rate } = settings;
        const paced = { ...load, rate };
        results.push(await loadServer(server, workload, paced, warmUpSeconds * 1000, measuredSeconds * 1000, role));
      }
      rounds.push(results);
    }
    onResult({ name: title, rounds });
  }
  for (const server of servers) await server.stop();
}

/** Measures startup time: starts and stops each server `settings.startUpRounds` times, interleaved. */
export async function interleaveStartUps(
  kinds: readonly Competitor[],
  settings: Settings,
  progress: Progress,
): Promise<MeasurementSeries<StartUpResult>> {
  const rounds: StartUpResult[][] = [];
  for (let round = 1; round <= settings.startUpRounds; round++) {
    progress(`startup: round ${round} of ${settings.startUpRounds}`);
    const results: StartUpResult[] = [];
    for (const kind of kinds) {
      const server = await startServer(kind);
      results.push({ startUpMs: server.startUpMs, rssBytes: rssBytesOf(pidsOf(server)) });
      await server.stop();
    }
    rounds.push(results);
  }
  return { name: 'startup', rounds };
}

/** Measures failover time: starts an ensemble of each kind and injects a fault into its leader, interleaved. */
export async function interleaveFailovers(
  kinds: readonly Competitor[],
  settings: Settings,
  progress: Progress,
): Promise<MeasurementSeries<FailoverResult>> {
  const rounds: FailoverResult[][] = [];
  for (let round = 1; round <= settings.startUpRounds; round++) {
    const results: FailoverResult[] = [];
    for (const kind of kinds) {
      if (isCanned(kind)) throw new Error(`the ${kind} server cannot run as an ensemble`);
      progress(`failover: round ${round} of ${settings.startUpRounds}, ${nameOf(kind)}`);
      const voters = Math.max(settings.members, MIN_FAILOVER_MEMBERS);
      results.push(await measureFailover(kind, voters, settings.failover?.fault ?? 'crash'));
    }
    rounds.push(results);
  }
  return { name: 'failover', rounds };
}

export const pidsOf = ({ members }: BenchServer): number[] => members.map(({ pid }) => pid);

function startServers(kind: Competitor, topology: Topology, tls?: TlsSetup): Promise<BenchServer> {
  if (isStandalone(topology)) return startServer(kind, { tls });
  if (isCanned(kind)) throw new Error(`the ${kind} server cannot run as an ensemble`);
  return startEnsemble(kind, topology, tls);
}

/** @param role connects all sessions to one member with this role. By default they are spread over all members. */
export async function loadServer(
  server: BenchServer,
  workload: string,
  load: Load,
  warmUpMs: number,
  measuredMs: number,
  role?: Role,
): Promise<LoadResult> {
  const label = `${workload} ${formatLoad(load)} on ${server.kind}`;
  const plan = {
    ...load,
    workload,
    ports: role && server.portOf ? [await server.portOf(role)] : server.members.map(({ port }) => port),
    caCert: server.caCert,
    serverPids: pidsOf(server),
    warmUpMs,
    measuredMs,
  };
  const result = await runLoad(plan).catch((error: Error) => {
    throw new Error(`${label}: ${error.message}\n${server.lastOutput()}`);
  });
  const errors = Object.entries(result.errors).map(([name, count]) => `${count} × ${name}`);
  if (errors.length > 0)
    throw new Error(`${label}: the server returned errors: ${errors.join(', ')}\n${server.lastOutput()}`);
  return result;
}

/** Waits for leftover work, such as a snapshot or garbage collection, so that it does not slow down the next run. */
export async function waitUntilIdle(pids: readonly number[]): Promise<void> {
  const endMs = performance.now() + IDLE_TIMEOUT_MS;
  const totalCpuSeconds = (): number => cpuSecondsOf(pids) ?? 0;
  for (let before = totalCpuSeconds(); performance.now() < endMs; ) {
    await sleep(IDLE_POLL_INTERVAL_MS);
    const now = totalCpuSeconds();
    if ((now - before) / (IDLE_POLL_INTERVAL_MS / 1000) < IDLE_CORES) return;
    before = now;
  }
}
