/**
 * Puts the same loads on several servers in turn: A B A B A B. All of them are up the whole time, but only one has
 * work at any moment. What else the machine does changes slowly, so it touches both halves of a round alike.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuSecondsOf, rssBytesOf } from '#testing/processes/process-stat.node.js';
import { formatLoad, type Load, type LoadResult } from './load/load-plan.js';
import { runLoad } from './load/run-load.node.js';
import type { FailoverResult, MeasurementSeries, ServerKind, Settings, StartUpResult } from './results.js';
import { type BenchServer, startServer } from './servers/bench-server.node.js';
import { measureFailover, startEnsemble } from './servers/ensemble.node.js';
import { createTlsSetup, type TlsSetup } from './servers/tls.node.js';
import { type Role, rolesOf, type Topology } from './servers/topology.js';

/** What a server that has just been started runs first, at a load that heats every path of it. */
const FIRST_WARM_UP_MS = 5_000;
const FIRST_WARM_UP_LOAD: Load = { sessions: 10, outstanding: 16 };

/** A server counts as idle when it used less than this share of a core for this long. */
const IDLE_CORES = 0.05;
const IDLE_POLL_INTERVAL_MS = 200;
const IDLE_TIMEOUT_MS = 5_000;

/** Fewer can't lose one. */
const MIN_FAILOVER_MEMBERS = 3;

export type Progress = (text: string) => void;

/** A workload, and the servers that have it. */
export interface WorkloadSetup {
  readonly workload: string;
  readonly topology: Topology;
}

/**
 * Measures one workload at several loads. The servers are started for it, with no data, and stopped afterwards.
 * @param name how the results are called, before the load
 * @param onResult called when all rounds of a load are done
 * @throws {Error} (as a rejection) when a server does not answer, or answers a request with an error
 */
export async function interleaveLoads(
  name: string,
  { workload, topology }: WorkloadSetup,
  loads: readonly Load[],
  kinds: readonly ServerKind[],
  settings: Settings,
  progress: Progress,
  onResult: (result: MeasurementSeries<LoadResult>) => void,
): Promise<void> {
  const tls = settings.isTls ? createTlsSetup() : undefined;
  const servers: BenchServer[] = [];
  for (const kind of kinds) {
    progress(`${name}: start and warm up ${kind}`);
    const server = await startServers(kind, topology, tls);
    servers.push(server);
    await loadServer(server, workload, FIRST_WARM_UP_LOAD, FIRST_WARM_UP_MS, 100);
  }
  const roles = settings.isPerRole ? rolesOf(topology) : [undefined];
  for (const { load, role } of loads.flatMap((load) => roles.map((role) => ({ load, role })))) {
    const title = `${name} ${formatLoad(load)}${role ? ` ${role}` : ''}`;
    const rounds: LoadResult[][] = [];
    for (let round = 1; round <= settings.rounds; round++) {
      const results: LoadResult[] = [];
      for (const server of servers) {
        progress(`${title}: round ${round} of ${settings.rounds}, ${server.kind}`);
        await waitUntilIdle(servers);
        const { warmUpSeconds, measuredSeconds } = settings;
        results.push(await loadServer(server, workload, load, warmUpSeconds * 1000, measuredSeconds * 1000, role));
      }
      rounds.push(results);
    }
    onResult({ name: title, rounds });
  }
  for (const server of servers) await server.stop();
}

/** Starts and stops each server `settings.startUpRounds` times, in turn. */
export async function interleaveStartUps(
  kinds: readonly ServerKind[],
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

/** Starts ensembles of each kind, and kills their leaders, in turn. */
export async function interleaveFailovers(
  kinds: readonly ServerKind[],
  settings: Settings,
  progress: Progress,
): Promise<MeasurementSeries<FailoverResult>> {
  const rounds: FailoverResult[][] = [];
  for (let round = 1; round <= settings.startUpRounds; round++) {
    progress(`failover: round ${round} of ${settings.startUpRounds}`);
    const results: FailoverResult[] = [];
    for (const kind of kinds) {
      if (kind === 'echo') throw new Error('the echo server has no ensembles');
      results.push({ failoverMs: await measureFailover(kind, Math.max(settings.members, MIN_FAILOVER_MEMBERS)) });
    }
    rounds.push(results);
  }
  return { name: 'failover', rounds };
}

const pidsOf = ({ members }: BenchServer): number[] => members.map(({ pid }) => pid);

function startServers(kind: ServerKind, topology: Topology, tls?: TlsSetup): Promise<BenchServer> {
  if (topology.voters === 1 && topology.observers === 0) return startServer(kind, { tls });
  if (kind === 'echo') throw new Error('the echo server has no ensembles');
  return startEnsemble(kind, topology, tls);
}

/** @param role connects all sessions to one member with this role. Default: they are spread over all members */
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
  const errors = Object.entries(result.errors).map(([name, count]) => `${count} times ${name}`);
  if (errors.length > 0) throw new Error(`${label}: the server answered ${errors.join(', ')}\n${server.lastOutput()}`);
  return result;
}

/** A snapshot or a garbage collection that one server still has to do is not to be paid for by the next run. */
export async function waitUntilIdle(servers: readonly BenchServer[]): Promise<void> {
  const endMs = performance.now() + IDLE_TIMEOUT_MS;
  const totalCpuSeconds = () => servers.reduce((sum, server) => sum + (cpuSecondsOf(pidsOf(server)) ?? 0), 0);
  for (let before = totalCpuSeconds(); performance.now() < endMs; ) {
    await sleep(IDLE_POLL_INTERVAL_MS);
    const now = totalCpuSeconds();
    if ((now - before) / (IDLE_POLL_INTERVAL_MS / 1000) < IDLE_CORES) return;
    before = now;
  }
}
