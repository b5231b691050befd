/**
 * Removes the logs and snapshots that no start can need any more. A start takes the newest snapshot that is whole, and
 * repeats the logs from there. So a few whole snapshots stay, and every log that may have something after the oldest of
 * them.
 *
 * Invariants, at every moment, also after a power cut in the middle: each snapshot in the folder has all logs after it, and
 * between two logs none is missing.
 *
 * @apache server.PurgeTxnLog, server.DatadirCleanupManager
 */
import type { Timer, World } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { LogFileName, SnapshotFileName } from '#20-data-files/file-names.js';

/** Fewer would leave no choice when the disk has damaged one. */
export const MIN_RETAIN_COUNT = 3;

/** The folders of a server, which may be writing at this moment. */
export interface PurgeableDirs {
  /** Those that are there now, newest first. */
  readonly snapshots: readonly SnapshotFileName[];
  /** Those that are there now, oldest first. */
  readonly logs: readonly LogFileName[];
  /** Reads the whole file, which may have gigabytes. */
  isValid(snapshot: SnapshotFileName): Promise<boolean>;
  /** Removes a file, and settles when not even a power cut can bring it back. Harmless when it is gone already. */
  remove(file: SnapshotFileName | LogFileName): Promise<void>;
}

/** What a file is, and whether it can go for that. */
export interface PurgeDecision {
  readonly file: SnapshotFileName | LogFileName;
  readonly reason: PurgeReason;
}

export type PurgeReason =
  /** A snapshot to start from. */
  | 'retained'
  /** A snapshot that is not whole, and newer than one of those: perhaps it is being written. */
  | 'not-whole'
  /** A log that a start from one of those may read. */
  | 'replayed'
  /** Older than all that. These go. */
  | 'outdated';

/**
 * Finds the newest snapshots that can be relied on, and reads no more of them than that needs.
 * @param count so many are wanted
 * @returns newest first; fewer when there are no more
 * @lab 27.1
 */
export async function findNewestValidSnapshots(dirs: PurgeableDirs, count: number): Promise<SnapshotFileName[]> {
  throw new Error('lab 27.1 is not written yet: findNewestValidSnapshots');
}

/**
 * @param snapshots newest first
 * @param retained those of them that are whole and are to stay, newest first; at least one
 * @returns a verdict for each snapshot, oldest first
 * @lab 27.2
 */
export function classifySnapshots(
  snapshots: readonly SnapshotFileName[],
  retained: readonly SnapshotFileName[],
): PurgeDecision[] {
  throw new Error('lab 27.2 is not written yet: classifySnapshots');
}

/**
 * A log is named after its first transaction. Which one is its last the name does not say, so the last log that begins with
 * `oldestZxid` or before it is taken to go on behind it.
 * @param logs oldest first
 * @param oldestZxid that of the oldest snapshot to stay: everything up to this transaction is in it
 * @returns a verdict for each log, oldest first
 * @lab 27.3
 */
export function classifyLogs(logs: readonly LogFileName[], oldestZxid: Zxid): PurgeDecision[] {
  throw new Error('lab 27.3 is not written yet: classifyLogs');
}

/**
 * Looks at the folders as they are at this moment. Files may have come or gone since the snapshots were read: the server
 * goes on, and a member of an ensemble may even get all its data anew.
 * @param validSnapshots snapshots that were found whole, newest first
 * @param retainCount so many of them are to stay
 * @returns a verdict for each file, in an order in which the outdated ones may be removed; none at all while there are fewer
 *   whole snapshots than are to stay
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
 * Removes what is outdated, one file after the other.
 * @param retainCount so many whole snapshots stay
 * @param isStopped once it says so, nothing more is removed
 * @returns what was removed, in that order
 * @throws {DiskError} (as a rejection)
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
  /** So many snapshots stay, with the logs after them; at least 3. */
  readonly snapRetainCount?: number;
  /** 0: nothing is ever purged. */
  readonly purgeIntervalMs?: number;
}

/** Purges the folders of a server while it runs. */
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

  start(): void {
    if (this.intervalMs > 0) void this.run();
  }

  /** What is being removed at this moment is the last. */
  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  /**
   * Purges now, and sees to it that the next purge begins `intervalMs` after this one has begun: at once, if this one took
   * longer. The names of what has gone are worth a line in the log, if there are any. A disk that fails is worth an error, and
   * no reason to give up. The timer keeps no program from ending.
   * @returns (never rejected) when the purge is over
   * @lab 27.6
   */
  async run(): Promise<void> {
    throw new Error('lab 27.6 is not written yet: Autopurge.run');
  }
}
