/** The types of benchmark results, as printed by `--json` and stored by `--save`, and the default settings. */

import type { LoadResult } from './load/load-plan.js';
import type { Topology } from './servers/topology.js';

/** `netty` is Apache's server with its other transport. */
export const serverKinds = ['ours', 'apache', 'netty', 'echo', 'ceiling'] as const;
export type ServerKind = (typeof serverKinds)[number];

/** Zoowalk at another revision, or on another Node.js. Exactly one of `commit` and `node` is null. */
export interface Variant {
  /** Its entry in `BenchResults.servers`: an abbreviated commit, or `node26`. */
  readonly name: string;
  readonly commit: string | null;
  /** As `node --version` prints it. */
  readonly node: string | null;
}

export interface BenchResults {
  /** ISO 8601. */
  readonly startedAt: string;
  /** The current commit, or null if git cannot report it. */
  readonly commit: string | null;
  readonly machine: Machine;
  readonly settings: Settings;
  /**
   * Server kinds and names of variants, in the order of a round's results. The first is compared with the rest.
   * The ceiling server is last, and the rounds of a benchmark that it does not apply to end before it.
   */
  readonly servers: readonly string[];
  readonly variants: readonly Variant[];
  readonly loads: readonly MeasurementSeries<LoadResult>[];
  readonly startUp: MeasurementSeries<StartUpResult> | null;
  readonly failover: MeasurementSeries<FailoverResult> | null;
  /** One result per server, in the order of `servers`. Empty if memory was not measured. */
  readonly memory: readonly MemoryResult[];
  readonly micro: readonly MicroResult[];
  /** Empty if clients were not measured. */
  readonly clients: readonly MeasurementSeries<ClientResult>[];
  readonly lock: MeasurementSeries<LockResult> | null;
  readonly storage: MeasurementSeries<StorageResult> | null;
  readonly successors: SuccessorsResult | null;
  readonly restart: MeasurementSeries<RestartResult> | null;
  /** One series per number of sessions. */
  readonly fanOut: readonly MeasurementSeries<FanOutResult>[];
}

/** A run of `npm run bench page`. */
export interface PageRun {
  /** Whether options changed the plan. */
  readonly isTrial: boolean;
  readonly steps: readonly PageStep[];
}

export interface PageStep {
  /** What follows `npm run bench` in the command of this step. */
  readonly args: string;
  readonly results: BenchResults;
}

export interface Settings {
  /** The number of voters. With several topologies, that of the first. */
  readonly members: number;
  /** The topologies that the loads ran on, in order. */
  readonly layouts: readonly Topology[];
  /** Whether clients connected over TLS. */
  readonly isTls: boolean;
  /** Whether each load ran once per role, with all its sessions on one member. */
  readonly isPerRole: boolean;
  /** Requests per second over all sessions, if the loads were open loops. */
  readonly rate?: number | undefined;
  readonly failover: FailoverSettings;
  readonly rounds: number;
  /** The rounds of the benchmarks that time a single event: startup, failover and fan-out. */
  readonly startUpRounds: number;
  /** The warm-up of a newly started server at each load. */
  readonly firstWarmUpSeconds: number;
  readonly warmUpSeconds: number;
  readonly measuredSeconds: number;
}

export const failoverFaults = ['crash', 'one-way'] as const;

export interface FailoverSettings {
  readonly fault: (typeof failoverFaults)[number];
  readonly tickTimeMs: number;
  /** In ticks. */
  readonly syncLimit: number;
}

export const DEFAULT_NODES = 1_000_000;

export const DEFAULT_SETTINGS = {
  rounds: 5,
  startUpRounds: 7,
  firstWarmUpSeconds: 1,
  warmUpSeconds: 0.4,
  measuredSeconds: 2,
} as const;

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
  /** Time from the leader's fault to the next acknowledged write. */
  readonly failoverMs: number;
  /** Whether the benchmark stopped waiting, which makes `failoverMs` a lower bound. */
  readonly isTimedOut: boolean;
}

export interface FanOutResult {
  readonly sessions: number;
  /** Time from sending a write until the last watching session is notified. */
  readonly lastNotifiedMs: number;
}

/** A server that is filled with znodes, killed under write load, and started again. */
export interface RestartResult {
  readonly nodes: number;
  /** Time from process start to the first established session. */
  readonly restartSeconds: number;
  /** The writes that create the znodes, and those that follow until the server is killed. */
  readonly creates: WritePhase;
  readonly updates: WritePhase;
}

export interface WritePhase {
  readonly operations: number;
  readonly opsPerSecond: number;
  readonly maxUs: number;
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
