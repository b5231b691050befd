/**
 * A server's database: the in-memory tree, and the transaction log and snapshots that make it durable.
 *
 * @apache server.ZKDatabase
 */

import { type Clock, type Disk, DiskError, type Log, type World } from '#00-introduction/world.js';
import type { TxnResult } from '#01-data-model/apply-txn.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { NodeStoreOptions } from '#01-data-model/node-store.js';
import { hex, NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/txn.js';
import { type SnapshotFileName, sortLogNames, sortSnapshotNames, VERSION_DIR } from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/txn-log-error.js';
import type { Autopurge, AutopurgeSettings } from '#27-log-purging/purge.js';
import { CommittedLog, type LoggedTxn } from '#32-storage/committed-log.js';
import { DataFiles, maxStoredBytes, type RecoverySettings } from '#32-storage/data-files.js';
import { compareHistories } from '#32-storage/discarded/history-relation.js';
import { DivergenceCheck } from '#32-storage/divergence-check.js';
import { type RecoveryResult, recover } from '#32-storage/recovery.js';
import { assignFirstZxid, isCopiedBackup } from '#32-storage/restore/copied-backup.js';
import { readBackup } from '#32-storage/restore/read-backup.js';
import { approximateSnapshotBytes, removeUnfinishedSnapshots } from '#32-storage/snapshot-task.js';
import { Snapshotter, type SnapshotterSettings } from '#32-storage/snapshotter.js';
import { lockNodesWithLostAcl } from '#32-storage/startup/lost-acls.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { startAutopurge } from '#32-storage/startup/start-autopurge.js';
import { StartupProgress } from '#32-storage/startup/startup-progress.js';
import { applyTransaction, recordSessionId, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import {
  beginReplacement,
  type DataDirectories,
  finishReplacement,
  REPLACEMENT_PREFIX,
  truncateLog,
} from '#32-storage/truncate-log.js';
import { epochBoundariesOf } from '#32-storage/txn-log/epoch-boundaries.js';
import { type HistorySources, TxnHistory } from '#32-storage/txn-log/txn-history.js';
import { rewriteNewestLog, TxnLog, type TxnLogSettings } from '#32-storage/txn-log.js';
import { parentDirectory } from '#runtime/disk-path.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { Summary } from '#runtime/summary.js';

export interface DatabaseSettings
  extends TxnLogSettings,
    SnapshotterSettings,
    AutopurgeSettings,
    Pick<RecoverySettings, 'trustEmptySnapshot' | 'maxElementBytes'> {
  /** The parent of the snapshot directory. */
  readonly dataDir: string;
  /** The parent of the transaction log directory. */
  readonly dataLogDir: string;
  readonly autocreateDataDir: boolean;
  readonly extendedTypesEnabled: boolean;
  readonly digestEnabled: boolean;
  /** The number of committed transactions kept in memory for syncing learners. Default: 500. */
  readonly commitLogCount?: number;
  /**
   * Limits how much of the log is read to sync a learner, as a fraction of the snapshot size. With 0, only the built-in
   * maximum applies; a negative value disables reading the log. Default: 0.33.
   */
  readonly snapshotSizeFactor?: number;
  /** A log fsync that takes longer than this causes a warning. */
  readonly fsyncWarningThresholdMs: number;
}

/** Bounds on the limit that `snapshotSizeFactor` sets. */
const MIN_HISTORY_BYTES = 0x10_0000;
const MAX_HISTORY_BYTES = 0x400_0000;
const DEFAULT_SNAPSHOT_SIZE_FACTOR = 0.33;

/**
 * Recovers the database from disk, or creates an empty one.
 * @throws {DiskError | RecoveryError | TxnLogError} (as a rejection)
 */
export async function openDatabase(
  world: Pick<World, 'clock' | 'disk' | 'log' | 'random'>,
  settings: DatabaseSettings,
): Promise<Database> {
  const { disk, log } = world;
  const snapshotDirectory = `${settings.dataDir}/${VERSION_DIR}`;
  const logDirectory = `${settings.dataLogDir}/${VERSION_DIR}`;
  for (const directory of [snapshotDirectory, logDirectory])
    ensureDirectory(disk, directory, settings.autocreateDataDir);
  prepareDirectories(disk, { snapshotDirectory, logDirectory }, log);
  const recovery: RecoverySettings = {
    ...settings,
    snapshotDirectory,
    logDirectory,
    extendedTypes: settings.extendedTypesEnabled,
    digest: settings.digestEnabled,
  };
  // The purge comes first, because a server that has filled its disk cannot start without it.
  const autopurge = await startAutopurge(world, recovery, settings);
  try {
    return await loadDatabase(world, settings, recovery, autopurge);
  } catch (error) {
    autopurge.stop();
    throw error;
  }
}

async function loadDatabase(
  world: Pick<World, 'clock' | 'disk' | 'log' | 'random'>,
  settings: DatabaseSettings,
  recovery: RecoverySettings,
  autopurge: Autopurge,
): Promise<Database> {
  const { disk, log } = world;
  const startMs = world.clock.monotonicMs();
  const progress = new StartupProgress(world.clock, log);
  const recovered = recoverData(disk, log, { ...recovery, progress });
  progress.finish(`${recovered.tree.nodeCount} nodes and ${recovered.replayed} transactions after the snapshot`);
  if (mayLackLog(recovered)) lockNodesWithLostAcl(recovered.tree, log);
  const hasNewZxid = assignFirstZxid(recovered.tree);
  const database = new Database(world, settings, recovery, recovered, autopurge);
  database.loadTimes.add(world.clock.monotonicMs() - startMs);
  // Recovery treats logs without a snapshot as data loss, and `trustEmptySnapshot` is meant for one startup only.
  if (recovered.snapshot === null || hasNewZxid) await database.takeSnapshot();
  return database;
}

interface RecoveredData extends RecoveryResult {
  /** The snapshot that recovery started from. */
  readonly snapshot: SnapshotFileName | null;
}

function recoverData(disk: Disk, log: Log, settings: RecoverySettings): RecoveredData {
  let snapshot: SnapshotFileName | null = null;
  const onSnapshotLoaded = (file: SnapshotFileName): void => {
    snapshot = file;
  };
  return { ...recover(disk, log, { ...settings, onSnapshotLoaded }), snapshot };
}

/** A snapshot without a digest does not say how much log it needs, so it is suspect when no log follows it. */
function mayLackLog({ isComplete, replayed, tree }: RecoveryResult): boolean {
  const hasDigest = tree.digest !== null && tree.digest.fuzzyUntilZxid !== NO_ZXID;
  return !isComplete || (replayed === 0 && !hasDigest);
}

/**
 * Creates a directory and makes its entry in the parent durable, which must happen before it holds any data.
 * @throws {DiskError} if it is missing and `mayCreate` is false
 */
export function ensureDirectory(disk: Disk, directory: string, mayCreate: boolean): void {
  const parent = parentDirectory(directory);
  if (disk.exists(directory)) {
    // An empty directory may be left from a startup that failed before it fsynced the parent.
    if (disk.list(directory).length === 0) syncDirectoryIfPermitted(disk, parent);
    return;
  }
  if (!mayCreate) {
    const message = `${directory} does not exist and zookeeper.datadir.autocreate is false`;
    throw new DiskError('ENOENT', directory, `${message}; create the directory or set the property to true`);
  }
  if (parent !== directory) ensureDirectory(disk, parent, mayCreate);
  disk.makeDirectories(directory);
  disk.syncDirectory(parent);
}

/**
 * Prepares the directories for recovery by cleaning up or completing operations that a crash interrupted.
 * @throws {DiskError | RecoveryError}
 */
export function prepareDirectories(disk: Disk, directories: DataDirectories, log: Log = SILENT_LOG): void {
  rejectMisplacedFiles(disk, directories);
  removeUnfinishedSnapshots(disk, directories.snapshotDirectory);
  finishReplacement(disk, log, directories);
}

/**
 * Rejects logs in the snapshot directory and vice versa. This happens when `dataLogDir` is changed for existing data,
 * and starting without the old logs would lose their transactions.
 */
export function rejectMisplacedFiles(disk: Disk, { snapshotDirectory, logDirectory }: DataDirectories): void {
  if (snapshotDirectory === logDirectory) return;
  const [log] = sortLogNames(disk.list(snapshotDirectory));
  const [snapshot] = sortSnapshotNames(disk.list(logDirectory));
  if (!log && !snapshot) return;
  const [fileKind, name, from, to] = log
    ? ['a transaction log', log.name, snapshotDirectory, logDirectory]
    : ['a snapshot', snapshot?.name, logDirectory, snapshotDirectory];
  throw new RecoveryError(
    `${from} contains ${fileKind} (${name}), but with the current dataDir and dataLogDir it belongs in ${to}. ` +
      `Move all ${name?.split('.')[0]}.* files there, or restore the previous dataLogDir setting.`,
  );
}

/** Ignores EACCES: if we cannot read the directory, we created neither it nor its entries. */
function syncDirectoryIfPermitted(disk: Disk, directory: string): void {
  try {
    disk.syncDirectory(directory);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'EACCES') throw error;
  }
}

export class Database {
  /** Whether the directories had neither snapshots nor logs. */
  readonly isNew: boolean;
  /** False if the log ended before the fuzzy snapshot did. Only a leader can supply the missing transactions. */
  readonly isComplete: boolean;
  /** Whether the data is incomplete although the snapshot belongs with the log, unlike a backup that was copied alone. */
  readonly isLogTailMissing: boolean;
  /** The most recent committed transactions, which a leader uses to sync learners. Empty on a standalone server. */
  readonly committedLog: CommittedLog;
  readonly history: TxnHistory;
  readonly snapshotter: Snapshotter;
  /** Runs from `openDatabase` to `close`. */
  readonly autopurge: Autopurge;
  /** Called before a session's close is applied, while its ephemeral nodes still exist. */
  onSessionClose: ((id: SessionId) => void) | null = null;

  private data: TreeAndSessions & Pick<RecoveryResult, 'lastTimeMs' | 'lastSessions'>;

  /** The duration of each group commit in milliseconds, and its number of transactions. */
  readonly commitTimes = Summary.spread();
  readonly commitSizes = new Summary();
  /** The number of commits that exceeded the warning threshold. */
  slowFsyncs = 0;
  /** The duration of recovery in milliseconds, and the number of transactions that it replayed. */
  readonly loadTimes = new Summary();
  readonly replayedTxns = new Summary();

  private readonly divergence: DivergenceCheck;
  private readonly clock: Clock;
  private readonly disk: Disk;
  private readonly log: Log;
  private readonly settings: DatabaseSettings;
  private readonly recovery: RecoverySettings;
  private txnLog: TxnLog;
  private lastAppended: Zxid;
  private uncommittedTxns = 0;
  private pendingCommit: Promise<void> = Promise.resolve();

  constructor(
    world: Pick<World, 'clock' | 'disk' | 'log' | 'random'>,
    settings: DatabaseSettings,
    recovery: RecoverySettings,
    recovered: RecoveredData,
    autopurge: Autopurge,
  ) {
    const { clock, disk, log } = world;
    this.clock = clock;
    this.disk = disk;
    this.log = log;
    this.settings = settings;
    this.recovery = recovery;
    this.committedLog = new CommittedLog(settings.commitLogCount);
    this.history = new TxnHistory(this.committedLog, () => this.historySources());
    this.isNew = recovered.isNew;
    this.isComplete = recovered.isComplete;
    const { logs, snapshots } = new DataFiles(disk, log, recovery);
    this.isLogTailMissing = !recovered.isComplete && !isCopiedBackup({ logs, snapshots });
    this.divergence = new DivergenceCheck(clock, log);
    this.divergence.mismatches = recovered.digestMismatches;
    if (!recovered.isNew) this.replayedTxns.add(recovered.replayed);
    this.data = recovered;
    this.lastAppended = recovered.tree.lastProcessedZxid;
    this.txnLog = new TxnLog(disk, recovery.logDirectory, settings);
    this.autopurge = autopurge;
    const source = { directories: recovery, data: () => this.data, txnLog: () => this.txnLog };
    this.snapshotter = new Snapshotter(world, settings, source);
    this.snapshotter.onRecovered(recovered.snapshot, logs);
  }

  get tree(): DataTree {
    return this.data.tree;
  }

  /** The timeouts of the sessions that are open as of the last applied transaction. */
  get sessionTimeoutsMs(): ReadonlyMap<SessionId, number> {
    return this.data.sessionTimeoutsMs;
  }

  /** The latest timestamp in the recovered data, in milliseconds since the Unix epoch, or 0. */
  get lastTimeMs(): number {
    return this.data.lastTimeMs;
  }

  /** The highest known session ID issued by each server, keyed by server ID (the session ID's top byte). */
  get lastSessions(): ReadonlyMap<number, SessionId> {
    return this.data.lastSessions;
  }

  /** The number of digest mismatches during recovery and since. */
  get digestMismatches(): number {
    return this.divergence.mismatches;
  }

  get directories(): DataDirectories {
    return this.recovery;
  }

  /** The options for creating a tree that will replace this one. */
  get treeOptions(): NodeStoreOptions {
    return this.recovery;
  }

  /** The zxid of the last appended transaction, whether or not it has been applied. */
  get lastAppendedZxid(): Zxid {
    return this.lastAppended;
  }

  /** Adds a transaction to the batch that the next `commit` makes durable. */
  append(transaction: Transaction): void {
    this.snapshotter.onAppend(transaction.header.zxid);
    this.uncommittedTxns++;
    this.lastAppended = transaction.header.zxid;
    this.txnLog.append(transaction);
  }

  /** Like `append`, for a transaction that is already serialized. */
  appendSerialized(txn: LoggedTxn): void {
    this.snapshotter.onAppend(txn.zxid);
    this.uncommittedTxns++;
    this.lastAppended = txn.zxid;
    this.txnLog.appendSerialized(txn);
  }

  /** The number of bytes that the next `commit` will write. */
  get pendingBytes(): number {
    return this.txnLog.pendingBytes;
  }

  commit(): Promise<void> {
    this.pendingCommit = this.commitAndRecord();
    return this.pendingCommit;
  }

  private async commitAndRecord(): Promise<void> {
    const startMs = this.beginCommit();
    await this.txnLog.commit();
    this.recordCommit(startMs);
  }

  /** Blocks until the commit is done. While the write barrier is up, it leaves everything to the next commit instead. */
  commitNow(): void {
    if (this.settings.barrier?.pending) return;
    const startMs = this.beginCommit();
    this.txnLog.commitNow();
    this.recordCommit(startMs);
  }

  /** Applies a transaction to the tree and the session table. */
  apply(transaction: Transaction): TxnResult {
    // The next session tracker that uses this database must not reuse the ID.
    if (transaction.body.type === OpCode.createSession)
      recordSessionId(this.data.lastSessions, transaction.header.clientId);
    if (transaction.body.type === OpCode.closeSession) this.onSessionClose?.(transaction.header.clientId);
    return applyTransaction(this.data, transaction);
  }

  /** Applies a transaction from the leader, checks its digest, and keeps it for learners that have fallen behind. */
  applyCommitted(txn: LoggedTxn, transaction: Transaction): TxnResult {
    this.committedLog.add(txn);
    const result = this.apply(transaction);
    this.divergence.onApplied(this.tree, transaction);
    return result;
  }

  /** Writes a snapshot at full speed and returns its path. Everything in the tree must be committed. */
  takeSnapshot(): Promise<string> {
    return this.snapshotter.write(this.data);
  }

  // ---------------------------------------------------------------------------------------- in an ensemble

  /**
   * Makes the recovered state durable. Call this before reporting the last zxid to other servers, which then rely on
   * it.
   * @throws {DiskError} (as a rejection)
   */
  async makeDurable(): Promise<void> {
    const { disk, recovery } = this;
    disk.syncDirectory(recovery.snapshotDirectory);
    await rewriteNewestLog(disk, recovery.logDirectory);
  }

  /**
   * Returns the committed transactions for syncing a learner.
   * @param from the list starts with this zxid or, if it is absent, with the last one before it
   * @returns null if the range is not in memory. To include the log, call this from the callback of `history.load`
   */
  historyFrom(from: Zxid): LoggedTxn[] | null {
    return this.history.from(from);
  }

  private historySources(): HistorySources {
    const { disk, tree, recovery, txnLog } = this;
    const log = { logDirectory: recovery.logDirectory, index: txnLog.index, epochBoundaries: epochBoundariesOf(tree) };
    const limits = { maxEntryBytes: maxStoredBytes(recovery), maxBytes: this.maxHistoryBytes() };
    return { disk, lastZxid: tree.lastProcessedZxid, ...log, ...limits };
  }

  /** The limit on log bytes read to sync a learner. Negative if the log must not be read. */
  private maxHistoryBytes(): number {
    const { snapshotSizeFactor: factor = DEFAULT_SNAPSHOT_SIZE_FACTOR } = this.settings;
    if (factor < 0) return -1;
    const targetBytes = factor === 0 ? MAX_HISTORY_BYTES : approximateSnapshotBytes(this.tree) * factor;
    return Math.min(Math.max(MIN_HISTORY_BYTES, targetBytes), MAX_HISTORY_BYTES);
  }

  /**
   * Call when leading or following ends with logged proposals that were never committed. Makes them durable and applies
   * them, so that they are part of the history that this server reports. The next leader decides whether they are kept.
   * @param uncommitted oldest first; proposals that were not logged are skipped
   * @throws {DiskError} (as a rejection)
   */
  async applyUncommitted(uncommitted: readonly LoggedTxn[]): Promise<void> {
    await this.quiesce();
    await this.commit();
    for (const txn of uncommitted) {
      if (txn.zxid <= this.lastAppended) this.applyCommitted(txn, decodeTransaction(txn.bytes));
    }
  }

  /**
   * Discards all transactions after `last`, which were never committed (TRUNC).
   * @returns false if the state at `last` cannot be rebuilt, because no snapshot is old enough or `last` is not in the
   * log. Nothing has changed in that case, and the server needs a snapshot from the leader
   * @throws {DiskError} (as a rejection)
   */
  async truncateTo(last: Zxid): Promise<boolean> {
    await this.quiesce();
    const earlier = this.recoverUpTo(last);
    // A fuzzy snapshot that was finished after `last` may hold effects of the transactions being discarded.
    if (earlier?.tree.lastProcessedZxid !== last || !earlier.isComplete) return false;
    this.txnLog.close();
    truncateLog(this.disk, this.log, this.recovery, last, maxStoredBytes(this.recovery));
    this.installData(earlier);
    this.snapshotter.last = earlier.snapshot;
    return true;
  }

  private recoverUpTo(last: Zxid): RecoveredData | null {
    try {
      return recoverData(this.disk, this.log, { ...this.recovery, upTo: last, trustEmptySnapshot: false });
    } catch (error) {
      if (!(error instanceof RecoveryError) && !(error instanceof TxnLogError)) throw error;
      this.log.warn(
        `cannot truncate to zxid 0x${hex(last)}: the state at that zxid cannot be recovered from the files on disk`,
        error,
      );
      return null;
    }
  }

  /**
   * Replaces all data, in memory and on disk (SNAP or restore). The old files stay until the new snapshot is durable,
   * because a quorum member must never lose what it has acknowledged.
   * @throws {DiskError} (as a rejection)
   */
  async replaceWith(data: TreeAndSessions): Promise<void> {
    await this.quiesce();
    const pause = (): Promise<void> => new Promise((resolve) => this.clock.schedule(0, resolve));
    beginReplacement(this.disk, this.log, this.recovery, await compareHistories(this.tree, data.tree, pause));
    await this.snapshotter.write(data, { prefix: REPLACEMENT_PREFIX });
    this.txnLog.close();
    finishReplacement(this.disk, this.log, this.recovery);
    this.installData({ ...this.data, ...data });
  }

  /**
   * Reads a snapshot for a restore. Its last zxid is set to the highest one in the snapshot or in the current log,
   * because a server rejects clients that have seen a higher zxid than its own.
   * @param file a file of any name in the snapshot directory
   * @throws {RecoveryError} (as a rejection) if the snapshot is corrupt
   */
  async readReplacement(file: SnapshotFileName): Promise<TreeAndSessions> {
    const data = await readBackup(new DataFiles(this.disk, this.log, this.recovery), file, this.log);
    if (data.tree.lastProcessedZxid < this.lastAppended) data.tree.lastProcessedZxid = this.lastAppended;
    return data;
  }

  /**
   * Waits for the snapshot and the commit in progress: a snapshot must hold only committed data, and a file cannot be
   * closed during its fsync.
   */
  private async quiesce(): Promise<void> {
    await Promise.allSettled([this.snapshotter.finish(), this.pendingCommit]);
  }

  private installData(data: Database['data']): void {
    this.data = data;
    this.lastAppended = data.tree.lastProcessedZxid;
    this.txnLog = new TxnLog(this.disk, this.recovery.logDirectory, this.settings);
    this.committedLog.clear();
    this.snapshotter.onNewLog();
  }

  async close(): Promise<void> {
    this.autopurge.stop();
    await this.snapshotter.close();
    this.txnLog.close();
  }

  /** Records the batch size and returns the start time. */
  private beginCommit(): number {
    if (this.uncommittedTxns > 0) this.commitSizes.add(this.uncommittedTxns);
    this.uncommittedTxns = 0;
    return this.clock.monotonicMs();
  }

  private recordCommit(startMs: number): void {
    const nowMs = this.clock.monotonicMs();
    const elapsedMs = nowMs - startMs;
    this.commitTimes.add(elapsedMs, nowMs);
    if (elapsedMs <= this.settings.fsyncWarningThresholdMs) return;
    this.slowFsyncs++;
    this.log.warn(
      `fsync of the transaction log took ${Math.round(elapsedMs)} ms, which can delay writes; check for other I/O on this disk, or put dataLogDir on a dedicated device`,
    );
  }
}
