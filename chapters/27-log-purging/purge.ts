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
 * Finds the newest `count` valid snapshots, newest first. If invalid ones counted, a few snapshots that a full disk cut
 * short would make the purge delete the last good one.
 *
 * @lab 27.1
 */
export async function findNewestValidSnapshots(dirs: PurgeableDirs, count: number): Promise<SnapshotFileName[]> {
  const validSnapshots: SnapshotFileName[] = [];
  for (const snapshot of dirs.snapshots) {
    if (validSnapshots.length === count) break;
    if (await dirs.isValid(snapshot)) validSnapshots.push(snapshot);
  }
  return validSnapshots;
}

/**
 * A snapshot is outdated if it is older than all retained ones. A newer one that is not retained is left alone, because
 * the server may still be writing it.
 * @param snapshots newest first
 * @param retained the valid snapshots to keep, newest first
 * @returns one decision per snapshot, oldest first
 * @lab 27.2
 */
export function classifySnapshots(
  snapshots: readonly SnapshotFileName[],
  retained: readonly SnapshotFileName[],
): PurgeDecision[] {
  const names = new Set(retained.map(({ name }) => name));
  const oldest = retained.at(-1);
  return snapshots.toReversed().map((file) => {
    if (names.has(file.name)) return { file, reason: 'retained' };
    return { file, reason: oldest && file.zxid < oldest.zxid ? 'outdated' : 'not-whole' };
  });
}

/**
 * A log is named after its first zxid, so the last log that starts at or before the oldest retained snapshot may hold
 * the transactions that follow that snapshot. Only the logs before it are outdated.
 * @param logs oldest first
 * @param oldestZxid the zxid of the oldest retained snapshot
 * @lab 27.3
 */
export function classifyLogs(logs: readonly LogFileName[], oldestZxid: Zxid): PurgeDecision[] {
  const firstNeeded = logs.findLastIndex(({ zxid }) => zxid <= oldestZxid);
  return logs.map((file, index) => ({ file, reason: index < firstNeeded ? 'outdated' : 'replayed' }));
}

/**
 * Classifies the files that exist now. Zoowalk only: the result is in the order of deletion, snapshots before the logs
 * that they need and each oldest first, so that a power loss in between leaves every remaining snapshot usable.
 * @param validSnapshots the snapshots that were found valid, newest first
 * @lab 27.4
 */
export function planPurge(
  { snapshots, logs }: PurgeableDirs,
  validSnapshots: readonly SnapshotFileName[],
  retainCount: number,
): PurgeDecision[] {
  const names = new Set(snapshots.map(({ name }) => name));
  // The server keeps running, so a snapshot may have disappeared since it was verified.
  const retained = validSnapshots.filter(({ name }) => names.has(name)).slice(0, retainCount);
  const oldest = retained[retainCount - 1];
  // Zoowalk only: with too few valid snapshots, delete nothing. The old files may be needed for a repair.
  if (oldest === undefined) return [];
  return [...classifySnapshots(snapshots, retained), ...classifyLogs(logs, oldest.zxid)];
}

/**
 * Keeps the newest `retainCount` valid snapshots and their logs, and deletes the older files, one at a time.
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
  const validSnapshots = await findNewestValidSnapshots(dirs, retainCount);
  const removed: PurgeDecision['file'][] = [];
  for (const { file, reason } of planPurge(dirs, validSnapshots, retainCount)) {
    if (reason !== 'outdated') continue;
    // Zoowalk only: a learner can replace all of its files with the leader's snapshot at any time. That snapshot may
    // have a lower zxid, so the old plan could delete the only good files.
    const isPlanValid = validSnapshots.every((valid) => dirs.snapshots.some(({ name }) => name === valid.name));
    if (!isPlanValid || isStopped()) break;
    await dirs.remove(file);
    removed.push(file);
  }
  return removed;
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
   * Purges now, and then schedules the next purge, so that two never overlap. A failure is only logged, because one
   * disk error should not disable purging until the disk is full.
   *
   * @lab 27.6
   */
  async run(): Promise<void> {
    const { clock, log } = this.dependencies;
    const startMs = clock.monotonicMs();
    try {
      const removed = await purge(this.dirs, this.retainCount, () => this.isStopped);
      const names = removed.map(({ name }) => name);
      if (names.length > 0) log.info(`purged: ${names.join(', ')}`);
    } catch (error) {
      log.error('cannot purge old logs and snapshots; retrying at the next interval', error);
    }
    if (this.isStopped) return;
    // Measured from the start of this purge, so that the schedule does not drift.
    const remainingMs = Math.max(0, startMs + this.intervalMs - clock.monotonicMs());
    // The last argument keeps the timer from holding the process open.
    this.timer = clock.schedule(remainingMs, () => void this.run(), true);
  }
}
