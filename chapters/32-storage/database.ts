/**
 * The data of a server: the tree in memory, and the log and the snapshots that bring it back.
 *
 * @apache server.ZKDatabase
 */

import { type Clock, type Disk, DiskError, type Log, type Random, type World } from '#00-introduction/world.js';
import type { TxnResult } from '#01-data-model/apply-txn.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { DIGEST_VERSION } from '#01-data-model/digest/tree-digest.js';
import type { NodeStoreOptions } from '#01-data-model/node-store.js';
import { hex, NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/txn.js';
import {
  type SnapshotCompression,
  type SnapshotFileName,
  sortLogNames,
  sortSnapshotNames,
  VERSION_DIR,
} from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/txn-log-error.js';
import { AsyncDataDirs } from '#27-log-purging/async-data-dirs.js';
import { Autopurge, type AutopurgeSettings } from '#27-log-purging/purge.js';
import { CommittedLog, type LoggedTxn } from '#32-storage/committed-log.js';
import { DataFiles, type LoadedSnapshot, maxStoredBytes, type RecoverySettings } from '#32-storage/data-files.js';
import { compareHistories } from '#32-storage/discarded/history-relation.js';
import { DivergenceCheck } from '#32-storage/divergence-check.js';
import { type RecoveryResult, recover } from '#32-storage/recovery.js';
import {
  approximateSnapshotBytes,
  removeUnfinishedSnapshots,
  type SnapshotSettings,
  takeSnapshot,
} from '#32-storage/snapshot-task.js';
import { SnapshotThrottle } from '#32-storage/snapshot-throttle.js';
import { lockNodesWithLostAcl } from '#32-storage/startup/lost-acls.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { StartupProgress } from '#32-storage/startup/startup-progress.js';
import { applyTransaction, recordSessionId, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import {
  beginReplacement,
  type DataDirectories,
  finishReplacement,
  REPLACEMENT_PREFIX,
  truncateLog,
} from '#32-storage/truncate-log.js';
import { type HistorySources, TxnHistory } from '#32-storage/txn-log/txn-history.js';
import { rewriteNewestLog, TxnLog, type TxnLogSettings } from '#32-storage/txn-log.js';
import { parentDirectory } from '#runtime/disk-path.js';
import { Summary } from '#runtime/summary.js';

export { applyTransaction, type TreeAndSessions };

export interface DatabaseSettings
  extends TxnLogSettings,
    AutopurgeSettings,
    Pick<RecoverySettings, 'trustEmptySnapshot' | 'maxElementBytes'> {
  /** Where snapshots lie. */
  readonly dataDir: string;
  /** Where logs lie. */
  readonly dataLogDir: string;
  readonly autocreateDataDir: boolean;
  readonly extendedTypesEnabled: boolean;
  readonly digestEnabled: boolean;
  /** Whether a snapshot says which transaction was the last one in it. */
  readonly serializeLastProcessedZxid: boolean;
  /** How snapshots are packed. Default: not at all. */
  readonly snapshotCompression?: SnapshotCompression;
  /** A snapshot follows after half as many transactions, or up to this many. */
  readonly snapCount: number;
  /** The same for the bytes of the log; 0 or less: no limit. */
  readonly snapSizeLimitBytes: number;
  /** So many transactions are kept in memory for servers that were away. Default: 500. */
  readonly commitLogCount?: number;
  /**
   * The log is read for them as far as it is no longer than this part of a snapshot. Default: a third; 0: as far as there is
   * room for it; less: not at all.
   */
  readonly snapshotSizeFactor?: number;
  /** When the disk takes longer than this for the log, a warning says so. */
  readonly fsyncWarningThresholdMs: number;
}

/** Up to this size, a snapshot costs so little that `snapCount` alone says when one is due. */
const SMALL_SNAPSHOT_BYTES = 0x100_0000;
/** So much of the log is read in any case for a server that was away, and never more than this. */
const MIN_HISTORY_BYTES = 0x10_0000;
const MAX_HISTORY_BYTES = 0x400_0000;
const DEFAULT_SNAPSHOT_SIZE_FACTOR = 0.33;
const SILENT_LOG: Log = { info() {}, warn() {}, error() {} };

/**
 * Brings the data back from the disk.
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
  const startMs = world.clock.monotonicMs();
  const progress = new StartupProgress(world.clock, log);
  const recovered = recover(disk, log, { ...recovery, progress });
  progress.finish(`${recovered.tree.nodeCount} nodes and ${recovered.replayed} transactions after the snapshot`);
  if (mayLackLog(recovered)) lockNodesWithLostAcl(recovered.tree, log);
  const database = new Database(world, settings, recovery, recovered);
  database.loadTimes.add(world.clock.monotonicMs() - startMs);
  // Logs without any snapshot would mean that one is missing.
  if (database.isNew) await database.takeSnapshot();
  database.autopurge.start();
  return database;
}

/** A snapshot without a digest does not say how much log it needs, so it is suspect when no log follows it. */
function mayLackLog({ isComplete, replayed, tree }: RecoveryResult): boolean {
  const hasDigest = tree.digest !== null && tree.digest.fuzzyUntilZxid !== NO_ZXID;
  return !isComplete || (replayed === 0 && !hasDigest);
}

/**
 * A folder's name has to be durable before anything is in it.
 * @throws {DiskError} it is missing, and must not be made
 */
export function ensureDirectory(disk: Disk, directory: string, mayCreate: boolean): void {
  const parent = parentDirectory(directory);
  if (disk.exists(directory)) {
    // An empty one may be left from a start that failed before the name was durable.
    if (disk.list(directory).length === 0) syncDirectoryIfPermitted(disk, parent);
    return;
  }
  if (!mayCreate) {
    const message = `${directory} does not exist, and zookeeper.datadir.autocreate=false forbids to make it`;
    throw new DiskError('ENOENT', directory, `${message}; make it, or allow it`);
  }
  if (parent !== directory) ensureDirectory(disk, parent, mayCreate);
  disk.makeDirectories(directory);
  disk.syncDirectory(parent);
}

/**
 * What a start does before it reads: it ends what a crash has left half done.
 * @throws {DiskError | RecoveryError}
 */
export function prepareDirectories(disk: Disk, directories: DataDirectories, log: Log = SILENT_LOG): void {
  rejectMisplacedFiles(disk, directories);
  removeUnfinishedSnapshots(disk, directories.snapshotDirectory);
  finishReplacement(disk, log, directories);
}

/**
 * When `dataLogDir` is set for data that are there already, the logs are still where they were: a start without them would
 * lose what is in them.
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
    `${from} has ${fileKind} (${name}), which belongs into ${to} as dataDir and dataLogDir are set. Was dataLogDir changed? ` +
      `Move all ${name?.split('.')[0]}.* there, or set it as it was.`,
  );
}

/** A folder that we may not read was not made by us, nor what is in it. */
function syncDirectoryIfPermitted(disk: Disk, directory: string): void {
  try {
    disk.syncDirectory(directory);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'EACCES') throw error;
  }
}

export class Database {
  /** There was nothing in the folders. */
  readonly isNew: boolean;
  /** False: only a leader can complete them. */
  readonly isComplete: boolean;
  /** What the last transactions were, in an ensemble: its leader keeps them for those that were away. */
  readonly committedLog: CommittedLog;
  readonly history: TxnHistory;
  /** Runs from `openDatabase` to `close`. */
  readonly autopurge: Autopurge;

  private data: TreeAndSessions & Pick<RecoveryResult, 'lastTimeMs' | 'lastSessions'>;

  /** How long commits took, in milliseconds; and of how many transactions they were. */
  readonly commitTimes = Summary.spread();
  readonly commitSizes = new Summary();
  /** How long snapshots took, in milliseconds. */
  readonly snapshotTimes = Summary.spread();
  /** How long it took to read the data, in milliseconds; and how many transactions were replayed. */
  readonly loadTimes = new Summary();
  readonly replayedTxns = new Summary();

  private readonly divergence: DivergenceCheck;
  private readonly clock: Clock;
  private readonly disk: Disk;
  private readonly log: Log;
  private readonly random: Random;
  private readonly settings: DatabaseSettings;
  private readonly recovery: RecoverySettings;
  private txnLog: TxnLog;
  private lastLogged: Zxid;
  private readonly hasReplayed: boolean;
  private txnsSinceSnapshot = 0;
  private uncommittedTxns = 0;
  private snapshotAfterTxns = 0;
  private snapshotAfterBytes = 0;
  private snapshot: Promise<unknown> | null = null;
  /** Of the last snapshot that was begun beside other work. */
  private throttle: SnapshotThrottle | null = null;
  private pendingCommit: Promise<void> = Promise.resolve();
  private isClosed = false;

  constructor(
    world: Pick<World, 'clock' | 'disk' | 'log' | 'random'>,
    settings: DatabaseSettings,
    recovery: RecoverySettings,
    recovered: RecoveryResult,
  ) {
    const { clock, disk, log, random } = world;
    this.clock = clock;
    this.disk = disk;
    this.log = log;
    this.random = random;
    this.settings = settings;
    this.recovery = recovery;
    this.committedLog = new CommittedLog(settings.commitLogCount);
    this.history = new TxnHistory(this.committedLog, () => this.historySources());
    this.isNew = recovered.isNew;
    this.isComplete = recovered.isComplete;
    this.hasReplayed = recovered.replayed > 0;
    this.divergence = new DivergenceCheck(clock, log);
    this.divergence.mismatches = recovered.digestMismatches;
    this.replayedTxns.add(recovered.replayed);
    this.data = recovered;
    this.lastLogged = recovered.tree.lastProcessedZxid;
    this.txnLog = new TxnLog(disk, recovery.logDirectory, settings);
    const dirs = new AsyncDataDirs(world, recovery);
    this.autopurge = new Autopurge({ clock: dirs.purgeClock, log }, dirs, settings);
    this.resetSnapshotThresholds();
  }

  get tree(): DataTree {
    return this.data.tree;
  }

  /** The sessions that are open by all transactions that were applied, with their time-outs. */
  get sessionTimeoutsMs(): ReadonlyMap<SessionId, number> {
    return this.data.sessionTimeoutsMs;
  }

  /** The latest time in the data that were read, in milliseconds since 1970; 0 when there is none. */
  get lastTimeMs(): number {
    return this.data.lastTimeMs;
  }

  /** The largest number of a session that each server is known to have given, by its top byte. */
  get lastSessions(): ReadonlyMap<number, SessionId> {
    return this.data.lastSessions;
  }

  /** How often the tree's digest differed from the expected one: while the data was loaded, and since. */
  get digestMismatches(): number {
    return this.divergence.mismatches;
  }

  /** Where its files are. */
  get directories(): DataDirectories {
    return this.recovery;
  }

  /** What a tree has to be made with that is to take the place of this one. */
  get treeOptions(): NodeStoreOptions {
    return this.recovery;
  }

  /** The last transaction that was appended, applied or not. */
  get lastLoggedZxid(): Zxid {
    return this.lastLogged;
  }

  /** Adds a transaction to what the next `commit` makes durable. */
  append(transaction: Transaction): void {
    this.txnsSinceSnapshot++;
    this.uncommittedTxns++;
    this.lastLogged = transaction.header.zxid;
    this.txnLog.append(transaction);
  }

  /** The same for one that is in serialized form already. */
  appendSerialized(txn: LoggedTxn): void {
    this.txnsSinceSnapshot++;
    this.uncommittedTxns++;
    this.lastLogged = txn.zxid;
    this.txnLog.appendSerialized(txn);
  }

  /** Bytes that the next `commit` writes. */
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

  /** Does what a transaction says. */
  apply(transaction: Transaction): TxnResult {
    // Whoever gives numbers to sessions next over these data must not give one again.
    if (transaction.body.type === OpCode.createSession)
      recordSessionId(this.data.lastSessions, transaction.header.clientId);
    return applyTransaction(this.data, transaction);
  }

  /** Applies a transaction from the leader, checks its digest, and keeps it for learners that have fallen behind. */
  applyCommitted(txn: LoggedTxn, transaction: Transaction): TxnResult {
    this.committedLog.add(txn);
    const result = this.apply(transaction);
    this.divergence.onApplied(this.tree, transaction);
    return result;
  }

  /** Starts a snapshot when enough transactions have come since the last one. It is written while the server goes on. */
  snapshotIfDue(): void {
    if (this.isClosed || this.snapshot || !this.isSnapshotDue()) return;
    this.beginSnapshot();
  }

  /**
   * To be called after a start, before anybody is served: the next start need not replay the log again. With a large tree
   * nobody waits for that.
   * @throws {DiskError} (as a rejection)
   */
  async persistRecoveredState(): Promise<void> {
    if (approximateSnapshotBytes(this.tree) <= SMALL_SNAPSHOT_BYTES) {
      await this.takeSnapshot();
      return;
    }
    await this.makeDurable();
    if (this.hasReplayed) this.beginSnapshot();
  }

  private beginSnapshot(): void {
    this.resetSnapshotThresholds();
    this.txnLog.roll();
    this.snapshot = this.takeThrottledSnapshot()
      .catch((error) => this.log.error('the snapshot failed; the log keeps everything, and another one follows', error))
      .finally(() => {
        this.snapshot = null;
      });
  }

  /**
   * Writes down the data as they are, beside other work. What was decided and may not last must not be in them.
   * @returns the path
   */
  takeSnapshot(): Promise<string> {
    return this.writeSnapshot(this.data);
  }

  /** Takes a point-in-time snapshot, which is a backup without any log. It waits for a snapshot in progress. */
  async takePointInTimeSnapshot(): Promise<string> {
    while (this.snapshot) await this.snapshot;
    const result = this.takeThrottledSnapshot({ isPointInTime: true });
    this.snapshot = result
      .catch(() => {})
      .finally(() => {
        this.snapshot = null;
      });
    return result;
  }

  /** Clients come first. */
  private takeThrottledSnapshot(options: Pick<SnapshotSettings, 'isPointInTime'> = {}): Promise<string> {
    this.throttle = new SnapshotThrottle(this.clock);
    return this.writeSnapshot(this.data, { ...options, throttle: this.throttle });
  }

  private async writeSnapshot(
    { tree, sessionTimeoutsMs }: TreeAndSessions,
    options: Pick<SnapshotSettings, 'throttle' | 'isPointInTime'> & { readonly prefix?: string } = {},
  ): Promise<string> {
    const { clock, disk, recovery, settings } = this;
    while (settings.barrier?.pending) await settings.barrier.pending;
    const startMs = clock.monotonicMs();
    const { serializeLastProcessedZxid: lastZxid, snapshotCompression: compression = 'none' } = settings;
    const snapshot = { lastZxid, compression, ...options };
    const path = await takeSnapshot(disk, recovery.snapshotDirectory, tree, sessionTimeoutsMs, snapshot);
    const nowMs = clock.monotonicMs();
    this.snapshotTimes.add(nowMs - startMs, nowMs);
    return path;
  }

  // ---------------------------------------------------------------------------------------- in an ensemble

  /**
   * To be called before this server says what it has: others count on it then.
   * @throws {DiskError} (as a rejection)
   */
  async makeDurable(): Promise<void> {
    const { disk, recovery } = this;
    disk.syncDirectory(recovery.snapshotDirectory);
    await rewriteNewestLog(disk, recovery.logDirectory);
  }

  /**
   * Everything that was committed from a transaction on, for a server that was away.
   * @param from the list begins with this transaction, or with the last one before it
   * @returns null when it is not in memory. To include the log, call this from the callback of `history.load`
   */
  historyFrom(from: Zxid): LoggedTxn[] | null {
    return this.history.from(from);
  }

  private historySources(): HistorySources {
    const { disk, tree, recovery, txnLog } = this;
    const { logDirectory, snapshotDirectory } = recovery;
    const limits = { maxEntryBytes: maxStoredBytes(recovery), maxBytes: this.maxHistoryBytes() };
    return { disk, logDirectory, snapshotDirectory, index: txnLog.index, lastZxid: tree.lastProcessedZxid, ...limits };
  }

  /** How much of the log may be read for another server; below 0: nothing. */
  private maxHistoryBytes(): number {
    const { snapshotSizeFactor: factor = DEFAULT_SNAPSHOT_SIZE_FACTOR } = this.settings;
    if (factor < 0) return -1;
    const targetBytes = factor === 0 ? MAX_HISTORY_BYTES : approximateSnapshotBytes(this.tree) * factor;
    return Math.min(Math.max(MIN_HISTORY_BYTES, targetBytes), MAX_HISTORY_BYTES);
  }

  /**
   * A role is over that had logged transactions without being told that they are committed. Whether they are is for the
   * next leader to say, who has to know of them: they are made durable, and take effect.
   * @param uncommitted the oldest first; those that are not in the log are passed over
   * @throws {DiskError} (as a rejection)
   */
  async applyUncommitted(uncommitted: readonly LoggedTxn[]): Promise<void> {
    await this.quiesce();
    await this.commit();
    for (const txn of uncommitted) {
      if (txn.zxid <= this.lastLogged) this.applyCommitted(txn, decodeTransaction(txn.bytes));
    }
  }

  /**
   * Forgets all transactions after `last`: they were never committed.
   * @returns false when that can't be done, since no snapshot is that old, or `last` itself is not here. Then nothing has
   *   changed, and only another server's data help
   * @throws {DiskError} (as a rejection)
   */
  async truncateTo(last: Zxid): Promise<boolean> {
    await this.quiesce();
    const earlier = this.recoverUpTo(last);
    // A fuzzy snapshot that was finished after `last` may hold effects of the transactions that have to go.
    if (earlier?.tree.lastProcessedZxid !== last || !earlier.isComplete) return false;
    this.txnLog.close();
    truncateLog(this.disk, this.log, this.recovery, last, maxStoredBytes(this.recovery));
    this.installData(earlier);
    return true;
  }

  private recoverUpTo(last: Zxid): RecoveryResult | null {
    try {
      return recover(this.disk, this.log, { ...this.recovery, upTo: last, trustEmptySnapshot: false });
    } catch (error) {
      if (!(error instanceof RecoveryError) && !(error instanceof TxnLogError)) throw error;
      this.log.warn(`what was there at transaction 0x${hex(last)} can't be read any more`, error);
      return null;
    }
  }

  /**
   * Another server's data take the place of these, on the disk as well. Until they are durable there, the old ones stay: a
   * member of a quorum must not forget what it has said it knows.
   * @throws {DiskError} (as a rejection)
   */
  async replaceWith(data: TreeAndSessions): Promise<void> {
    await this.quiesce();
    const pause = (): Promise<void> => new Promise((resolve) => this.clock.schedule(0, resolve));
    beginReplacement(this.disk, this.log, this.recovery, await compareHistories(this.tree, data.tree, pause));
    await this.writeSnapshot(data, { prefix: REPLACEMENT_PREFIX });
    this.txnLog.close();
    finishReplacement(this.disk, this.log, this.recovery);
    this.installData({ ...this.data, ...data });
  }

  /**
   * Reads a snapshot that is to take the place of these data. Transactions are counted on from the last one, of here or there:
   * a client that has seen it would be turned away otherwise.
   * @param file in the folder of the snapshots, under any name
   * @throws {RecoveryError} it is damaged
   */
  readReplacement(file: SnapshotFileName): TreeAndSessions {
    return this.prepareReplacement(file, new DataFiles(this.disk, this.log, this.recovery).load(file));
  }

  /** The same, without blocking on the disk. The file is held in memory until it has been parsed. */
  async readReplacementAsync(file: SnapshotFileName): Promise<TreeAndSessions> {
    return this.prepareReplacement(file, await new DataFiles(this.disk, this.log, this.recovery).loadAsync(file));
  }

  private prepareReplacement(file: SnapshotFileName, data: LoadedSnapshot): TreeAndSessions {
    const { digest, tree } = data;
    if (digest?.version === DIGEST_VERSION && digest.zxid !== NO_ZXID && tree.digest?.value !== digest.digest) {
      this.log.warn(
        `${file.name} was taken while others wrote, and without the log after it: it has a state that never was`,
      );
    }
    lockNodesWithLostAcl(tree, this.log);
    // No log follows, so this state is the one that later transactions build on.
    if (tree.digest !== null) tree.digest.fuzzyUntilZxid = NO_ZXID;
    let last = this.lastLogged;
    const nodes = tree.walk();
    for (let node = nodes.next(); node !== undefined; node = nodes.next()) {
      for (const zxid of [node.czxid, node.mzxid, node.pzxid]) if (zxid > last) last = zxid;
    }
    nodes.end();
    tree.lastProcessedZxid = last;
    return data;
  }

  /** What a snapshot holds is taken to be committed, and a file that is being synced can't be closed. */
  private async quiesce(): Promise<void> {
    this.throttle?.disable();
    await Promise.allSettled([this.snapshot, this.pendingCommit]);
  }

  private installData(data: Database['data']): void {
    this.data = data;
    this.lastLogged = data.tree.lastProcessedZxid;
    this.txnLog = new TxnLog(this.disk, this.recovery.logDirectory, this.settings);
    this.committedLog.clear();
    this.resetSnapshotThresholds();
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.autopurge.stop();
    this.throttle?.disable();
    await this.snapshot;
    this.txnLog.close();
  }

  /** @returns when it begins */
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
    this.log.warn(
      `fsync of the transaction log took ${Math.round(elapsedMs)} ms, which can delay writes: is the disk busy with other work?`,
    );
  }

  /**
   * A large tree waits until the log has grown as long as its snapshot will be. So writing snapshots never costs more than
   * writing the log does; and one that comes earlier would save the next start nothing, which has to read either the nodes
   * or the transactions that made them.
   */
  private isSnapshotDue(): boolean {
    const { sizeBytes } = this.txnLog;
    if (this.settings.snapSizeLimitBytes > 0 && sizeBytes >= this.snapshotAfterBytes) return true;
    if (this.txnsSinceSnapshot < this.snapshotAfterTxns) return false;
    const snapshotBytes = approximateSnapshotBytes(this.tree);
    return snapshotBytes <= SMALL_SNAPSHOT_BYTES || sizeBytes >= snapshotBytes;
  }

  /** Random, so that the servers of an ensemble don't all write at once. */
  private resetSnapshotThresholds(): void {
    const { snapCount, snapSizeLimitBytes } = this.settings;
    this.txnsSinceSnapshot = 0;
    this.snapshotAfterTxns = this.randomThreshold(snapCount);
    this.snapshotAfterBytes = this.randomThreshold(snapSizeLimitBytes);
  }

  private randomThreshold(limit: number): number {
    const half = Math.max(1, Math.floor(limit / 2));
    return half + this.random.integer(Math.min(half, 2 ** 32));
  }
}
