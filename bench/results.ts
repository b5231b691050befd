/** What a run of the benchmark found: what `--json` prints and `--save` keeps. */

import type { LoadResult } from './load/load-plan.js';
import type { Topology } from './servers/topology.js';

export const serverKinds = ['ours', 'apache', 'echo'] as const;
export type ServerKind = (typeof serverKinds)[number];

export interface BenchResults {
  /** ISO 8601. */
  readonly startedAt: string;
  /** The commit of this checkout; null when git does not tell. */
  readonly commit: string | null;
  readonly machine: Machine;
  readonly settings: Settings;
  /** In the order of the columns and of the runs in a round: the first one is compared with the second. */
  readonly servers: readonly ServerKind[];
  readonly loads: readonly MeasurementSeries<LoadResult>[];
  readonly startUp: MeasurementSeries<StartUpResult> | null;
  readonly failover: MeasurementSeries<FailoverResult> | null;
  /** One for each server, in the order of `servers`; empty when it was not measured. */
  readonly memory: readonly MemoryResult[];
  readonly micro: readonly MicroResult[];
  /** Empty when clients were not measured. */
  readonly clients: readonly MeasurementSeries<ClientResult>[];
  /** Not in results that are older than this measurement. */
  readonly lock?: MeasurementSeries<LockResult> | null;
  /** The same. */
  readonly storage?: MeasurementSeries<StorageResult> | null;
  /** The same. */
  readonly successors?: SuccessorsResult | null;
}

export interface Settings {
  /** How many servers are one ZooKeeper; with several layouts, of the first. */
  readonly members: number;
  /** On which ensembles loads were put, one after the other. Not in results that are older than this. */
  readonly layouts?: readonly Topology[];
  /** Whether the loads came over TLS. Not in results that are older than this. */
  readonly isTls?: boolean;
  /** Whether each load ran once per role, with all its sessions on one member. Absent in older results. */
  readonly isPerRole?: boolean;
  readonly rounds: number;
  readonly startUpRounds: number;
  readonly warmUpSeconds: number;
  readonly measuredSeconds: number;
}

/** All rounds of one thing. Each round has one result per server, in the order of `servers`, or per client. */
export interface MeasurementSeries<Result> {
  /** Such as `get 10:16`. */
  readonly name: string;
  readonly rounds: readonly (readonly Result[])[];
}

export interface StartUpResult {
  /** From the start of the process to the first session that it answered. */
  readonly startUpMs: number;
  /** Resident memory then; null where /proc does not tell. */
  readonly rssBytes: number | null;
}

export interface FailoverResult {
  /** From the death of the leader to the next acknowledged write. */
  readonly failoverMs: number;
}

/** What a server needs for things that do nothing. */
export interface MemoryResult {
  readonly sessions: FootprintResult;
  readonly watches: FootprintResult;
}

export interface FootprintResult {
  readonly count: number;
  /** How long it took until all of them were there. */
  readonly seconds: number;
  /** Resident memory that came with all of them together. */
  readonly rssBytes: number;
  /** The same of the heap after a collection; null where nobody tells. */
  readonly heapBytes: number | null;
}

export interface ClientResult {
  readonly client: string;
  readonly operationsPerSecond: number;
  /** Resident memory for each watch that is held; null where operations were measured. */
  readonly bytesPerWatch: number | null;
}

/** Many who wait for one lock, until each has had it for a moment. */
export interface LockResult {
  readonly client: string;
  readonly count: number;
  /** From the moment when the first one lets it go. */
  readonly seconds: number;
  readonly requestsPerHandover: number;
  /** Watches that fire. */
  readonly eventsPerHandover: number;
}

/** A server with a large tree. */
export interface StorageResult {
  /** From the start of the process to the first session that it answered, with a snapshot and a log. */
  readonly startSeconds: number;
  /** CPU time until then, of all threads. */
  readonly startCpuSeconds: number;
  /** Resident memory then, and after a load of writes. */
  readonly startRssBytes: number;
  readonly loadedRssBytes: number;
  /** Writes while no snapshot is written, and while there is always one. */
  readonly quiet: LoadResult;
  readonly duringSnapshots: LoadResult;
  /** The tools for the files, by their names: how long they took, and their CPU time. */
  readonly tools: Readonly<Record<string, ToolResult>>;
}

export interface ToolResult {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

/** ZooKeeper beside what came after it. */
export interface SuccessorsResult {
  /** Each program with its version. */
  readonly titles: readonly string[];
  /** One number for each program in each round. */
  readonly figures: readonly MeasurementSeries<number>[];
}

export interface MicroResult {
  readonly name: string;
  readonly callsPerSecond: number;
  /** The mean lies this close to the true one with 95 % certainty. */
  readonly marginPercent: number;
}

export interface Machine {
  readonly cpu: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly kernel: string;
  /** fdatasync calls per second, one after the other, of 512 B in a file that is full of zeros already. */
  readonly fsyncsPerSecond: number;
  readonly node: string;
  /** null when Apache's server takes no part. */
  readonly java: string | null;
  readonly apacheVersion: string | null;
}
