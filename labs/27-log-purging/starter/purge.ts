/**
 * Deletes the logs and snapshots that recovery can no longer need. Recovery loads the newest valid snapshot and replays
 * the logs from there. A purge therefore retains a few valid snapshots, and every log that may contain a transaction
 * after the oldest of them.
 *
 * Invariants, which hold at all times, even after a power loss during a purge: every snapshot in the directory is
 * followed by all later logs, and there is no gap between two logs.
 *
 * @apache server.PurgeTxnLog, server.DatadirCleanupManager
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import type { Timer, World } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { LogFileName, SnapshotFileName } from '#20-data-files/file-names.js';

/** Leaves snapshots to fall back on if one turns out to be corrupt. */
export const MIN_RETAIN_COUNT = 3;

/** The data directories of a server that may be writing to them concurrently. */
export interface PurgeableDirs {
  /** The snapshots that currently exist, newest first. */
  readonly snapshots: readonly SnapshotFileName[];
  /** The logs that currently exist, oldest first. */
  readonly logs: readonly LogFileName[];
  /** Verifies a snapshot by reading the entire file, which may be gigabytes long. */
  isValid(snapshot: SnapshotFileName): Promise<boolean>;
  /** Deletes a file, and resolves once the deletion is durable. Does nothing if the file is already gone. */
  remove(file: SnapshotFileName | LogFileName): Promise<void>;
}

/** The classification of a file, which determines whether it may be deleted. */
export interface PurgeDecision {
  readonly file: SnapshotFileName | LogFileName;
  readonly reason: PurgeReason;
}

export type PurgeReason =
  /** A valid snapshot that is kept for recovery. */
  | 'retained'
  /** A snapshot that is neither retained nor older than all retained ones. It may still be being written. */
  | 'not-whole'
  /** A log that recovery from a retained snapshot may replay. */
  | 'replayed'
  /** A file that is older than anything recovery needs. Only these files are deleted. */
  | 'outdated';

/**
 * Finds the newest valid snapshots, reading no more snapshots than necessary.
 * @param count the number of valid snapshots to find
 * @returns the valid snapshots, newest first; fewer than `count` if there are not enough
 * @lab 27.1
 */
export async function findNewestValidSnapshots(dirs: PurgeableDirs, count: number): Promise<SnapshotFileName[]> {
  throw new Error('lab 27.1 is not written yet: findNewestValidSnapshots');
}

/**
 * Classifies each snapshot with one of the reasons in `PurgeReason`.
 * @param snapshots newest first
 * @param retained the valid snapshots among them that must be kept, newest first; never empty
 * @returns one decision per snapshot, in the reverse order of `snapshots`
 * @lab 27.2
 */
export function classifySnapshots(
  snapshots: readonly SnapshotFileName[],
  retained: readonly SnapshotFileName[],
): PurgeDecision[] {
  throw new Error('lab 27.2 is not written yet: classifySnapshots');
}

/**
 * Classifies each log. A log is named after its first zxid, and the name does not reveal its last. The last log that
 * starts at or before `oldestZxid` is therefore assumed to continue past it.
 * @param logs oldest first
 * @param oldestZxid the zxid of the oldest retained snapshot, which reflects every transaction up to and including it
 * @returns one decision per log, oldest first
 * @lab 27.3
 */
export function classifyLogs(logs: readonly LogFileName[], oldestZxid: Zxid): PurgeDecision[] {
  throw new Error('lab 27.3 is not written yet: classifyLogs');
}

/**
 * Classifies the files that exist right now. Files may have been created or deleted since the snapshots were verified,
 * because the server keeps running, and an ensemble member may even replace all of its data with the leader's.
 * @param validSnapshots the snapshots that were found valid, newest first
 * @param retainCount the number of valid snapshots to keep
 * @returns one decision per file, in an order in which the outdated files can safely be deleted; an empty array if
 * fewer than `retainCount` valid snapshots exist
 * @lab 27.4
 */
export function planPurge(
  { snapshots, logs }: PurgeableDirs,
  validSnapshots: readonly SnapshotFileName[],
  retainCount: number,
): PurgeDecision[] {
  throw new Error('lab 27.4 is not written yet: planPurge');
}

/**
 * Deletes the outdated files, one at a time. The directories may change during any wait for the disk, and a file must
 * be outdated at the moment when it is deleted. The cost that matters is the number of snapshots read.
 * @param retainCount the number of valid snapshots to keep
 * @param isStopped once this returns true, no further file is deleted
 * @returns the deleted files, in deletion order
 * @throws {DiskError} (as a rejection) if a disk operation fails, which ends the purge
 * @lab 27.5
 */
export async function purge(
  dirs: PurgeableDirs,
  retainCount: number,
  isStopped: () => boolean = () => false,
): Promise<PurgeDecision['file'][]> {
  throw new Error('lab 27.5 is not written yet: purge');
}

export interface AutopurgeSettings {
  /** The number of snapshots to keep, along with the logs that follow them. At least 3. */
  readonly snapRetainCount?: number;
  /** 0 disables purging. */
  readonly purgeIntervalMs?: number;
}

/** Periodically purges the data directories of a running server. */
export class Autopurge {
  private readonly dependencies: Pick<World, 'clock' | 'log'>;
  private readonly dirs: PurgeableDirs;
  private readonly retainCount: number;
  private readonly intervalMs: number;
  private timer: Timer | null = null;
  private isStopped = false;

  constructor(
    dependencies: Pick<World, 'clock' | 'log'>,
    dirs: PurgeableDirs,
    { snapRetainCount = MIN_RETAIN_COUNT, purgeIntervalMs = 0 }: AutopurgeSettings,
  ) {
    this.dependencies = dependencies;
    this.dirs = dirs;
    this.retainCount = snapRetainCount;
    this.intervalMs = purgeIntervalMs;
  }

  /** A deletion in progress completes, but no further one starts. */
  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  /**
   * Purges now, and schedules the next purge to start `intervalMs` after this one started, or immediately if this one
   * took longer. If the purge succeeds and has deleted any files, logs their names in one info message. A disk failure
   * is logged as an error and does not change the schedule. The timer must not keep the process alive, and none may be
   * set after `stop`.
   * @returns a promise that resolves when this purge has finished, and never rejects
   * @lab 27.6
   */
  async run(): Promise<void> {
    throw new Error('lab 27.6 is not written yet: Autopurge.run');
  }
}
