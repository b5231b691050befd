/** Builds small saved runs for tests. */
import type { LoadResult } from '../load/load-plan.js';
import {
  type BenchResults,
  DEFAULT_SETTINGS,
  type MeasurementSeries,
  type PageRun,
  type Settings,
} from '../results.js';

/** A run of Zoowalk and Apache's server, standalone. */
export function sampleRun(results: Partial<BenchResults>, settings: Partial<Settings> = {}): BenchResults {
  const { members = 1 } = settings;
  return {
    startedAt: '2026-01-01T23:30:00.000Z',
    commit: null,
    machine: {
      cpu: 'Some CPU',
      cores: 2,
      memoryBytes: 2 ** 33,
      kernel: 'Linux 6.1',
      fsyncsPerSecond: 9500,
      node: 'v20.20.2',
      java: '17.0.15',
      apacheVersion: '3.8.0',
    },
    settings: {
      members,
      layouts: [{ voters: members, observers: 0 }],
      isTls: false,
      isPerRole: false,
      failover: { fault: 'crash', tickTimeMs: 2000, syncLimit: 5 },
      ...DEFAULT_SETTINGS,
      ...settings,
    },
    servers: ['ours', 'apache'],
    variants: [],
    loads: [],
    startUp: null,
    failover: null,
    memory: [],
    micro: [],
    clients: [],
    lock: null,
    storage: null,
    successors: null,
    restart: null,
    fanOut: [],
    ...results,
  };
}

/** The arguments of the steps are `step-0`, `step-1`, and so on. */
export const samplePage = (...runs: BenchResults[]): PageRun => ({
  isTrial: false,
  steps: runs.map((results, i) => ({ args: `step-${i}`, results })),
});

/** @param rounds each server's throughput in each round. Its p99 latency is the time for 1,000 operations. */
export function sampleLoad(
  name: string,
  rounds: readonly (readonly number[])[] = [
    [2000, 1000],
    [2000, 1000],
    [2000, 1000],
  ],
): MeasurementSeries<LoadResult> {
  return { name, rounds: rounds.map((round) => round.map(loadResult)) };
}

function loadResult(opsPerSecond: number): LoadResult {
  const latencyUs = 1e9 / opsPerSecond;
  return {
    seconds: 1,
    operations: opsPerSecond,
    opsPerSecond,
    p50Us: 1,
    p90Us: 2,
    p99Us: latencyUs,
    p999Us: 2 * latencyUs,
    maxUs: 3 * latencyUs,
    errors: {},
    generatorCores: 0.3,
    serverCores: 1,
    compilerCores: null,
    serverRssBytes: null,
  };
}
