/** The types of benchmark results, as printed by `--json` and stored by `--save`, and the default settings. */

import type { LoadResult } from './load/load-plan.js';
import type { Topology } from './servers/topology.js';

export const serverKinds = ['ours', 'apache', 'echo'] as const;
export type ServerKind = (typeof serverKinds)[number];

export interface BenchResults {
  /** ISO 8601. */
  readonly startedAt: string;
  /** The current commit, or null if git cannot report it. */
  readonly commit: string | null;
  readonly machine: Machine;
  readonly settings: Settings;
  /** In column order, which is also the run order within a round. The first is compared with the second. */
  readonly servers: readonly ServerKind[];
  readonly loads: readonly MeasurementSeries<LoadResult>[];
  readonly startUp: MeasurementSeries<StartUpResult> | null;
  readonly failover: MeasurementSeries<FailoverResult> | null;
  /** One result per server, in the order of `servers`. Empty if memory was not measured. */
  readonly memory: readonly MemoryResult[];
  readonly micro: readonly MicroResult[];
  /** Empty if clients were not measured. */
  readonly clients: readonly MeasurementSeries<ClientResult>[];
  /** Absent in older results. */
  readonly lock?: MeasurementSeries<LockResult> | null;
  /** Absent in older results. */
  readonly storage?: MeasurementSeries<StorageResult> | null;
  /** Absent in older results. */
  readonly successors?: SuccessorsResult | null;
}

export interface Settings {
  /** The number of voters. With several topologies, that of the first. */
  readonly members: number;
  /** The topologies that the loads ran on, in order. Absent in older results. */
  readonly layouts?: readonly Topology[];
  /** Whether clients connected over TLS. Absent in older results. */
  readonly isTls?: boolean;
  /** Whether each load ran once per role, with all its sessions on one member. Absent in older results. */
  readonly isPerRole?: boolean;
  readonly rounds: number;
  readonly startUpRounds: number;
  readonly warmUpSeconds: number;
  readonly measuredSeconds: number;
}

export const DEFAULT_SETTINGS = { rounds: 3, startUpRounds: 7, warmUpSeconds: 1, measuredSeconds: 3 } as const;

/** The smallest ensemble that tolerates the loss of a member. */
export const MIN_FAILOVER_MEMBERS = 3;

/** All rounds of one measurement. Each round has one result per server, in the order of `servers`, or per client. */
export interface MeasurementSeries<Result> {
  /** For example, `get 10:16`. */
  readonly name: string;
  readonly rounds: readonly (readonly Result[])[];
}

export interface StartUpResult {
  /** Time from process start to the first established session. */
  readonly startUpMs: number;
  /** Resident set size at that point, or null if /proc is unavailable. */
  readonly rssBytes: number | null;
}

export interface FailoverResult {
  /** Time from killing the leader to the next acknowledged write. */
  readonly failoverMs: number;
}

/** The memory footprint of idle sessions and watches. */
export interface MemoryResult {
  readonly sessions: FootprintResult;
  readonly watches: FootprintResult;
}

export interface FootprintResult {
  readonly count: number;
  /** Time to create all `count` items. */
  readonly seconds: number;
  /** Total growth of the resident set size. */
  readonly rssBytes: number;
  /** Total growth of the heap, measured after garbage collection. Null if the server does not report it. */
  readonly heapBytes: number | null;
}

export interface ClientResult {
  readonly client: string;
  readonly operationsPerSecond: number;
  /** Resident memory per registered watch. Null in throughput measurements. */
  readonly bytesPerWatch: number | null;
}

/** The result of `count` waiters each acquiring and releasing the same lock once. */
export interface LockResult {
  readonly client: string;
  readonly count: number;
  /** Measured from the first release. */
  readonly seconds: number;
  readonly requestsPerHandover: number;
  /** Watch notifications per handover. */
  readonly eventsPerHandover: number;
}

/** Measurements of a server with a large data tree. */
export interface StorageResult {
  /** Time from process start to the first established session, including recovery from a snapshot and a log. */
  readonly startSeconds: number;
  /** CPU time of all threads during startup. */
  readonly startCpuSeconds: number;
  /** Resident set size after startup, and after a write load. */
  readonly startRssBytes: number;
  readonly loadedRssBytes: number;
  /** Write performance without snapshots, and with back-to-back snapshots. */
  readonly quiet: LoadResult;
  readonly duringSnapshots: LoadResult;
  /** Wall-clock and CPU time of each data file tool, by name. */
  readonly tools: Readonly<Record<string, ToolResult>>;
}

export interface ToolResult {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

/** A comparison of ZooKeeper with later coordination services. */
export interface SuccessorsResult {
  /** The name and version of each system. */
  readonly titles: readonly string[];
  /** One value per system in each round. */
  readonly figures: readonly MeasurementSeries<number>[];
}

export interface MicroResult {
  readonly name: string;
  readonly callsPerSecond: number;
  /** The margin of error of the mean, at 95% confidence. */
  readonly marginPercent: number;
}

export interface Machine {
  readonly cpu: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly kernel: string;
  /** Sequential 512-byte writes per second, each followed by fdatasync, to a file preallocated with zeros. */
  readonly fsyncsPerSecond: number;
  readonly node: string;
  /** Null if Apache's server is not part of the run. */
  readonly java: string | null;
  readonly apacheVersion: string | null;
}
