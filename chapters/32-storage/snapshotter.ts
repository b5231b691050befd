/**
 * Decides when a database takes a snapshot, and takes one at a time. `snapshot-task.ts` writes the file.
 *
 * A snapshot cannot be truncated, so everything in the tree must be committed when one is taken.
 *
 * @apache server.SyncRequestProcessor#shouldSnapshot, server.ZooKeeperServer#takeSnapshot
 */
import type { World } from '#00-introduction/world.js';
import { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import {
  formatSnapshotName,
  type LogFileName,
  logsFrom,
  type SnapshotCompression,
  type SnapshotFileName,
  sortSnapshotNames,
} from '#20-data-files/file-names.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { isSnapshotBehind, SnapshotThrottle } from '#32-storage/snapshot/snapshot-throttle.js';
import { approximateSnapshotBytes, type SnapshotSettings, takeSnapshot } from '#32-storage/snapshot-task.js';
import type { TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import type { TxnLog, TxnLogSettings } from '#32-storage/txn-log.js';
import { Summary } from '#runtime/summary.js';

export interface SnapshotterSettings extends Pick<TxnLogSettings, 'barrier'> {
  /** Whether a snapshot records the zxid of its last transaction. */
  readonly serializeLastProcessedZxid: boolean;
  /** Default: no compression. */
  readonly snapshotCompression?: SnapshotCompression;
  /** A snapshot is due after a random number of transactions between half of this and this. */
  readonly snapCount: number;
  /** Like `snapCount`, but in log bytes. 0 or less means no limit. */
  readonly snapSizeLimitBytes: number;
}

/** The database's current state. */
interface SnapshotSource {
  readonly directories: DataDirectories;
  data(): TreeAndSessions;
  txnLog(): Pick<TxnLog, 'roll' | 'sizeBytes'>;
  /** Resolves once the log holds every transaction that the tree has. */
  readonly syncLog: () => Promise<void>;
}

type Dependencies = Pick<World, 'clock' | 'disk' | 'log' | 'random'>;
type WriteOptions = Pick<SnapshotSettings, 'throttle' | 'isPointInTime'> & { prefix?: string; check?: () => void };

export class Snapshotter {
  /** The duration of each snapshot in milliseconds. */
  readonly times = Summary.spread();
  /** The snapshot that was last read or written. */
  last: SnapshotFileName | null = null;

  private readonly world: Dependencies;
  private readonly settings: SnapshotterSettings;
  private readonly source: SnapshotSource;
  private needsManyLogs = false;
  private lastAppendedZxid = NO_ZXID;
  /** The last zxid of the previous log, from a roll until its snapshot begins. */
  private rolledAtZxid: Zxid | null = null;
  private txnsSinceSnapshot = 0;
  private snapshotAfterTxns = 0;
  private snapshotAfterBytes = 0;
  /** The approximate size of the tree when the last snapshot began. */
  private lastSnapshotBytes = 0;
  private inProgress: Promise<unknown> | null = null;
  private throttle: SnapshotThrottle | null = null;
  private isClosed = false;

  constructor(world: Dependencies, settings: SnapshotterSettings, source: SnapshotSource) {
    this.world = world;
    this.settings = settings;
    this.source = source;
    this.onNewLog();
  }

  /** The data has been recovered from this snapshot and the logs after it. */
  onRecovered(snapshot: SnapshotFileName | null, logs: readonly LogFileName[]): void {
    this.last = snapshot;
    this.needsManyLogs = logsFrom(logs, zxid((snapshot?.zxid ?? NO_ZXID) + 1n)).length > 1;
  }

  /** Draws new thresholds. They are random, so that the servers of an ensemble do not all take a snapshot at once. */
  onNewLog(): void {
    this.lastAppendedZxid = NO_ZXID;
    this.rolledAtZxid = null;
    this.txnsSinceSnapshot = 0;
    this.lastSnapshotBytes = approximateSnapshotBytes(this.source.data().tree);
    this.snapshotAfterTxns = this.randomThreshold(this.settings.snapCount);
    this.snapshotAfterBytes = this.randomThreshold(this.settings.snapSizeLimitBytes);
  }

  private randomThreshold(limit: number): number {
    const half = Math.max(1, Math.floor(limit / 2));
    return half + this.world.random.integer(Math.min(half, 2 ** 32));
  }

  onAppend(appended: Zxid): void {
    this.txnsSinceSnapshot++;
    this.lastAppendedZxid = appended;
  }

  private shouldSnapshot(): boolean {
    if (this.txnsSinceSnapshot >= this.snapshotAfterTxns) return true;
    return this.settings.snapSizeLimitBytes > 0 && this.source.txnLog().sizeBytes >= this.snapshotAfterBytes;
  }

  /** Rolls the log and starts a background snapshot, if enough has been logged since the last one. */
  takeIfDue(): void {
    if (this.isClosed || this.inProgress) return;
    if (this.rolledAtZxid === null) {
      if (!this.shouldSnapshot()) return;
      const { lastAppendedZxid } = this;
      this.source.txnLog().roll();
      this.onNewLog();
      this.rolledAtZxid = lastAppendedZxid;
    }
    // Once the tree has all of the previous log, recovery from this snapshot will not have to read that log.
    if (this.source.data().tree.lastProcessedZxid < this.rolledAtZxid) return;
    this.rolledAtZxid = null;
    void this.attempt(() => this.writeThrottled());
  }

  async takeIfChanged(): Promise<void> {
    const data = this.source.data();
    if (this.last?.zxid !== data.tree.lastProcessedZxid) await this.attempt(() => this.write(data));
  }

  /** Every start adds a log that recovery needs, and cleanup jobs commonly keep only three. */
  takeIfManyLogs(): void {
    if (this.needsManyLogs && !this.inProgress) void this.attempt(() => this.writeThrottled());
  }

  /** Starts over with a new log and a snapshot if an operator has moved the files away. */
  async takeIfMissing(): Promise<void> {
    const names = await this.world.disk.listAsync(this.source.directories.snapshotDirectory);
    if (sortSnapshotNames(names).length > 0) return;
    this.txnsSinceSnapshot = this.snapshotAfterTxns;
    this.takeIfDue();
    await this.inProgress;
  }

  /** Takes a backup, which needs no log, and returns its path. `check` sees the state that it will hold, and can throw. */
  takePointInTime(check: () => void = () => {}): Promise<string> {
    return this.exclusively(() => this.writeThrottled({ isPointInTime: true, check }));
  }

  /** Lets the snapshot in progress finish at full speed, and then runs a task during which no other one begins. */
  whileIdle<T>(task: () => Promise<T>): Promise<T> {
    this.throttle?.disable();
    return this.exclusively(task);
  }

  /** Waits for the snapshots that have been requested. No further one becomes due. */
  close(): Promise<void> {
    this.isClosed = true;
    return this.whileIdle(async () => {});
  }

  private async attempt(write: () => Promise<string>): Promise<void> {
    try {
      await this.exclusively(write);
    } catch (error) {
      this.world.log.error(
        'snapshot failed; no data is lost because the transaction log is intact, and another snapshot will be attempted later',
        error,
      );
    }
  }

  private async exclusively<T>(task: () => Promise<T>): Promise<T> {
    while (this.inProgress) await this.inProgress;
    const result = task();
    this.inProgress = result
      .catch(() => {})
      .finally(() => {
        this.inProgress = null;
      });
    return result;
  }

  private writeThrottled(options: WriteOptions = {}): Promise<string> {
    const data = this.source.data();
    this.throttle = new SnapshotThrottle(this.world.clock, (writtenBytes) =>
      isSnapshotBehind({
        writtenBytes,
        snapshotBytes: this.lastSnapshotBytes,
        logBytes: this.source.txnLog().sizeBytes,
        treeBytes: approximateSnapshotBytes(data.tree),
      }),
    );
    return this.write(data, { ...options, throttle: this.throttle });
  }

  /**
   * Writes a snapshot now and returns its path. No other one may be in progress.
   * @throws {DiskError} (as a rejection)
   */
  async write({ tree, sessionTimeoutsMs }: TreeAndSessions, options: WriteOptions = {}): Promise<string> {
    const { clock, disk } = this.world;
    const { barrier, serializeLastProcessedZxid: lastZxid, snapshotCompression: compression = 'none' } = this.settings;
    while (barrier?.pending) await barrier.pending;
    options.check?.();
    const startMs = clock.monotonicMs();
    const { lastProcessedZxid } = tree;
    // A snapshot with a prefix replaces the log, and any other builds on it.
    const settings = {
      lastZxid,
      compression,
      ...options,
      ...(!options.prefix && { beforeRename: this.source.syncLog }),
    };
    const path = await takeSnapshot(disk, this.source.directories.snapshotDirectory, tree, sessionTimeoutsMs, settings);
    this.last = { name: formatSnapshotName(lastProcessedZxid, compression), zxid: lastProcessedZxid, compression };
    this.needsManyLogs = false;
    const nowMs = clock.monotonicMs();
    this.times.add(nowMs - startMs, nowMs);
    return path;
  }
}
