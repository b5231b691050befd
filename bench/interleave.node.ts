/** Measures loads, startup and failover on several servers, by the rules in `rounds.node.ts`. */
import { rssBytesOf } from '#tests/processes/process-stat.node.js';
import { runLoad } from './load/load-generator.node.js';
import { formatLoad, type Load, type LoadResult } from './load/load-plan.js';
import { LoadTally } from './load/load-tally.node.js';
import {
  type FailoverResult,
  type MeasurementSeries,
  MIN_FAILOVER_MEMBERS,
  type Settings,
  type StartUpResult,
} from './results.js';
import { inBalancedOrder, repeatRounds, TURNS, waitUntilIdle, warmUp } from './rounds.node.js';
import { type BenchServer, startServer } from './servers/bench-server.node.js';
import { type Competitor, isApache, isCanned, nameOf } from './servers/competitors.node.js';
import { startEnsemble } from './servers/ensemble.node.js';
import { measureFailover } from './servers/failover.node.js';
import { createTlsSetup, type TlsSetup } from './servers/tls.node.js';
import { isStandalone, type Role, type Topology } from './servers/topology.js';

/** A JIT compiler counts calls, so a light load alone would leave the code of a workload cold. */
const HEAVY_LOAD: Load = { sessions: 10, outstanding: 16 };
/** The longest warm-up of a JVM, as a multiple of `firstWarmUpSeconds`. */
export const JVM_WARM_UP_FACTOR = 60;

export type Progress = (text: string) => void;

/** One row of the results. */
export interface LoadCase {
  readonly workload: string;
  readonly load: Load;
  /** Connects all sessions to one member with this role. By default they are spread over all members. */
  readonly role?: Role | undefined;
}

/**
 * Starts a server of each kind with an empty data directory, measures all cases on them, and stops them. The cases share
 * the servers because warming up a JVM takes much longer than measuring it.
 * @returns for each case, one result per kind
 * @throws {Error} (as a rejection) if a server does not reply, or replies with an error
 */
export async function measureLoadRound(
  round: number,
  cases: readonly LoadCase[],
  topology: Topology,
  kinds: readonly Competitor[],
  settings: Settings,
  progress: Progress,
): Promise<LoadResult[][]> {
  const { firstWarmUpSeconds, warmUpSeconds, measuredSeconds } = settings;
  const tls = settings.isTls ? createTlsSetup() : undefined;
  const servers = await inBalancedOrder(round, kinds, async (kind) => {
    progress(`starting and warming up ${nameOf(kind)}`);
    const server = await startServers(kind, topology, tls);
    const run = (each: LoadCase): Promise<unknown> => loadServer(server, each, 0, firstWarmUpSeconds * 1000);
    const limitMs = isApache(kind) ? JVM_WARM_UP_FACTOR * firstWarmUpSeconds * 1000 : 0;
    await warmUp(pidsOf(server), warmUpCases(cases), run, limitMs);
    return server;
  });
  const [warmUpMs, measuredMs] = [(warmUpSeconds * 1000) / TURNS, (measuredSeconds * 1000) / TURNS];
  const results: LoadResult[][] = [];
  for (const each of cases) {
    progress([each.workload, formatLoad(each.load), each.role].join(' ').trim());
    const targets = servers.map((server) => ({ server, tally: new LoadTally(pidsOf(server)) }));
    const takeTurn = async ({ server, tally }: (typeof targets)[number]): Promise<void> => {
      await waitUntilIdle(servers.flatMap(pidsOf));
      await loadServer(server, each, warmUpMs, measuredMs, tally);
    };
    await repeatRounds(TURNS, targets, takeTurn, round);
    results.push(targets.map(({ tally }) => tally.toResult()));
  }
  for (const server of servers) await server.stop();
  return results;
}

/** Each workload at a heavy load, and then at its own loads, which take other paths through a server. */
export function warmUpCases(cases: readonly LoadCase[]): LoadCase[] {
  const all = [...cases.map(({ workload }) => ({ workload, load: HEAVY_LOAD })), ...cases];
  return [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
}

/** Measures startup time: starts and stops each server `settings.startUpRounds` times. */
export async function interleaveStartUps(
  kinds: readonly Competitor[],
  { startUpRounds }: Settings,
  progress: Progress,
): Promise<MeasurementSeries<StartUpResult>> {
  const rounds = await repeatRounds(startUpRounds, kinds, async (kind, round) => {
    progress(`startup: round ${round} of ${startUpRounds}, ${nameOf(kind)}`);
    const server = await startServer(kind);
    const rssBytes = rssBytesOf(pidsOf(server));
    await server.stop();
    return { startUpMs: server.startUpMs, rssBytes };
  });
  return { name: 'startup', rounds };
}

/** Measures failover time: starts an ensemble of each kind and injects a fault into its leader. */
export async function interleaveFailovers(
  kinds: readonly Competitor[],
  { startUpRounds, members, failover }: Settings,
  progress: Progress,
): Promise<MeasurementSeries<FailoverResult>> {
  const rounds = await repeatRounds(startUpRounds, kinds, (kind, round) => {
    if (isCanned(kind)) throw new Error(`the ${kind} server cannot run as an ensemble`);
    progress(`failover: round ${round} of ${startUpRounds}, ${nameOf(kind)}`);
    return measureFailover(kind, Math.max(members, MIN_FAILOVER_MEMBERS), failover.fault);
  });
  return { name: 'failover', rounds };
}

export const pidsOf = ({ members }: BenchServer): number[] => members.map(({ pid }) => pid);

function startServers(kind: Competitor, topology: Topology, tls?: TlsSetup): Promise<BenchServer> {
  if (isStandalone(topology)) return startServer(kind, { tls });
  if (isCanned(kind)) throw new Error(`the ${kind} server cannot run as an ensemble`);
  return startEnsemble(kind, topology, tls);
}

export async function loadServer(
  server: BenchServer,
  { workload, load, role }: LoadCase,
  warmUpMs: number,
  measuredMs: number,
  tally: LoadTally = new LoadTally(pidsOf(server)),
): Promise<LoadResult> {
  const ports = role && server.portOf ? [await server.portOf(role)] : server.members.map(({ port }) => port);
  const plan = { ...load, workload, ports, caCert: server.caCert, warmUpMs, measuredMs };
  return runLoad(plan, tally).catch((error: Error) => {
    throw new Error(`${workload} ${formatLoad(load)} on ${server.kind}: ${error.message}\n${server.lastOutput()}`);
  });
}
