/**
 * A server's database: the in-memory tree, and the transaction log and snapshots that make it durable.
 *
 * `append` adds a transaction to the log's buffer, `commit` fsyncs the log, and `apply` changes the tree. The method
 * `commit` has Apache's name and concerns only this server's disk. "Committed" and "uncommitted" have Zab's
 * meaning: whether the leader has decided a transaction, once a quorum has logged it.
 *
 * @apache server.ZKDatabase
 */

import type { Clock, Disk, Log, World } from '#00-introduction/world.js';
import type { TxnResult } from '#01-data-model/apply-txn.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { NodeStoreOptions } from '#01-data-model/node-store.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import type { Autopurge } from '#27-log-purging/purge.js';
import { maxStoredBytes } from '#32-storage/database/data-files.js';
import type { ResolvedSettings } from '#32-storage/database/database-settings.js';
import { DatabaseStats } from '#32-storage/database/database-stats.js';
import { historySources } from '#32-storage/database/history-sources.js';
import { recoverUpTo } from '#32-storage/database/recover-data.js';
import { compareHistories } from '#32-storage/discarded/history-relation.js';
import { DivergenceCheck } from '#32-storage/divergence-check.js';
import { CommittedLog, type LoggedTxn } from '#32-storage/history/committed-log.js';
import {
  beginReplacement,
  finishReplacement,
  REPLACEMENT_PREFIX,
  truncateLog,
} from '#32-storage/history/truncate-log.js';
import type { RecoveryResult } from '#32-storage/recovery.js';
import { Snapshotter } from '#32-storage/snapshotter.js';
import type { StartupFindings } from '#32-storage/startup/startup-findings.js';
import { applyTransaction, recordSessionId, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import { TxnHistory } from '#32-storage/txn-log/txn-history.js';
import { TxnLog } from '#32-storage/txn-log.js';

export class Database {
  readonly settings: ResolvedSettings;
  /** Whether the data on disk was missing or incomplete, for the checks at startup. */
  readonly atStartup: StartupFindings;
  /** The most recent committed transactions, for learners (followers and observers). Empty on a standalone server. */
  readonly committedLog: CommittedLog;
  /** Extends `committedLog` with older transactions, which it reads from the log on demand. */
  readonly history: TxnHistory;
  /** Decides when a snapshot is due, and writes it. */
  readonly snapshotter: Snapshotter;
  /** Reports when the tree's digest (a checksum) differs from the leader's, which transactions carry. */
  readonly divergence: DivergenceCheck;
  /** Metrics, and the warning about a slow fsync. */
  readonly stats: DatabaseStats;
  /** For the audit log: called before a session's close is applied, while its ephemeral nodes still exist. */
  onSessionClose: ((id: SessionId) => void) | null = null;

  private readonly clock: Clock;
  private readonly disk: Disk;
  /** For messages to the operator. The transactions go to `txnLog`. */
  private readonly log: Log;
  /** Periodically deletes old snapshots and logs. */
  private readonly autopurge: Autopurge;
  private data: TreeAndSessions & Pick<RecoveryResult, 'lastTimeMs' | 'lastSessions'>;
  private txnLog: TxnLog;
  private lastAppended: Zxid;
  private lastFsync: Promise<void> = Promise.resolve();

  /** @param recovered what `openDatabase` got by loading the newest snapshot and replaying the log over it */
  constructor(
    world: Pick<World, 'clock' | 'disk' | 'log' | 'random'>,
    settings: ResolvedSettings,
    recovered: RecoveryResult,
    atStartup: StartupFindings,
    autopurge: Autopurge,
  ) {
    const { clock, disk, log } = world;
    this.clock = clock;
    this.disk = disk;
    this.log = log;
    this.settings = settings;
    this.atStartup = atStartup;
    this.autopurge = autopurge;
    this.data = recovered;
    this.lastAppended = recovered.tree.lastProcessedZxid;
    this.txnLog = new TxnLog(disk, settings.logDirectory, settings);
    this.committedLog = new CommittedLog(settings.commitLogCount);
    this.history = new TxnHistory(this.committedLog, () =>
      historySources(world, settings, this.tree, this.txnLog.index),
    );
    const isMember = settings.barrier !== undefined;
    // An ensemble member may apply a transaction that only the other members have logged so far.
    const syncLog = async (): Promise<void> => (isMember ? this.txnLog.commit() : undefined);
    const source = { directories: settings, data: () => this.data, txnLog: () => this.txnLog, syncLog };
    this.snapshotter = new Snapshotter(world, settings, source);
    this.divergence = new DivergenceCheck(clock, log);
    this.stats = new DatabaseStats(clock, log, settings.fsyncWarningThresholdMs);
  }

  get tree(): DataTree {
    return this.data.tree;
  }

  /** The timeouts of the sessions that are open as of the last applied transaction. */
  get sessionTimeoutsMs(): ReadonlyMap<SessionId, number> {
    return this.data.sessionTimeoutsMs;
  }

  /** The latest timestamp in the recovered data, or 0. New session IDs derive from a later time, to be unique. */
  get lastTimeMs(): number {
    return this.data.lastTimeMs;
  }

  /** The highest known session ID issued by each server, keyed by server ID (the session ID's top byte). */
  get lastSessions(): ReadonlyMap<number, SessionId> {
    return this.data.lastSessions;
  }

  /** The options for creating a tree that will replace this one. */
  get treeOptions(): NodeStoreOptions {
    return this.settings;
  }

  /** The zxid of the last appended transaction, which may be neither durable nor applied yet. */
  get lastAppendedZxid(): Zxid {
    return this.lastAppended;
  }

  /** Adds a transaction to the batch that the next `commit` makes durable. */
  append(transaction: Transaction): void {
    this.snapshotter.onAppend(transaction.header.zxid);
    this.stats.onAppend();
    this.lastAppended = transaction.header.zxid;
    this.txnLog.append(transaction);
  }

  /** Like `append`, for a transaction that is already serialized. */
  appendSerialized(txn: LoggedTxn): void {
    this.snapshotter.onAppend(txn.zxid);
    this.stats.onAppend();
    this.lastAppended = txn.zxid;
    this.txnLog.appendSerialized(txn);
  }

  /** The number of bytes that the next `commit` will write. */
  get pendingBytes(): number {
    return this.txnLog.pendingBytes;
  }

  /** Writes and fsyncs the appended transactions. This is local durability, not Zab's COMMIT. */
  commit(): Promise<void> {
    const startMs = this.stats.onFsyncStart();
    this.lastFsync = this.txnLog.commit().then(() => this.stats.onFsyncEnd(startMs));
    return this.lastFsync;
  }

  /** Resolves when the last `commit` has succeeded or failed. */
  whenCommitEnds(): Promise<void> {
    return this.lastFsync.catch(() => {});
  }

  /**
   * Like `commit`, but blocks. A change of membership must be durable in its own file before it is in the log, so while
   * that file is being written (the barrier), or during another commit, this leaves the batch to the next `commit`.
   */
  commitNow(): void {
    if (this.settings.barrier?.pending || this.txnLog.isCommitting) return;
    const startMs = this.stats.onFsyncStart();
    this.txnLog.commitNow();
    this.stats.onFsyncEnd(startMs);
  }

  /** Applies a transaction to the tree and the session table. */
  apply(transaction: Transaction): TxnResult {
    // The next session tracker that uses this database must not reuse the ID.
    if (transaction.body.type === OpCode.createSession)
      recordSessionId(this.data.lastSessions, transaction.header.clientId);
    if (transaction.body.type === OpCode.closeSession) this.onSessionClose?.(transaction.header.clientId);
    return applyTransaction(this.data, transaction);
  }

  /** Applies a transaction that Zab has committed, and keeps it for learners that have fallen behind. */
  applyCommitted(txn: LoggedTxn, transaction: Transaction): TxnResult {
    this.committedLog.add(txn);
    const result = this.apply(transaction);
    this.divergence.onApplied(this.tree, transaction);
    return result;
  }

  /** Writes a snapshot and returns its path. It cannot be truncated, so everything in the tree must be committed. */
  takeSnapshot(): Promise<string> {
    return this.snapshotter.write(this.data);
  }

  async close(): Promise<void> {
    this.autopurge.stop();
    await this.snapshotter.close();
    this.txnLog.close();
  }

  // ---------------------------------------------------------------------------------------- in an ensemble

  /**
   * Returns the committed transactions that a leader needs to bring a learner up to date (DIFF).
   * @param from the list starts with this zxid or, if it is absent, with the last one before it
   * @returns null if the range is neither in `committedLog` nor among those that `history` has just read from the log
   */
  historyFrom(from: Zxid): LoggedTxn[] | null {
    return this.history.from(from);
  }

  /**
   * Call when leading or following ends with proposals that were never committed. Makes them durable and applies them.
   *
   * This departs from the Zab paper, which delivers nothing before it is committed. Between two broadcast phases, as after
   * a restart, the tree and `committedLog` reflect the whole log, and synchronization treats all of it as committed. That
   * is safe because the server has no clients until the next leader has either committed that history or truncated it.
   * Read-only mode is the exception: as in Apache's server, its clients can read a write that never commits.
   * @param uncommitted oldest first; proposals that were not appended are skipped
   * @throws {DiskError} (as a rejection)
   */
  async applyUncommitted(uncommitted: readonly LoggedTxn[]): Promise<void> {
    return this.whileIdle(async () => {
      await this.commit();
      for (const txn of uncommitted) {
        if (txn.zxid <= this.lastAppended) this.applyCommitted(txn, decodeTransaction(txn.bytes));
      }
    });
  }

  /**
   * Discards all transactions after `last`, which were never committed (TRUNC).
   * @returns false if the state at `last` cannot be rebuilt, because no snapshot is old enough or `last` is not in the
   * log. Nothing has changed in that case, and the server needs a snapshot from the leader
   * @throws {DiskError} (as a rejection)
   */
  async truncateTo(last: Zxid): Promise<boolean> {
    return this.whileIdle(async () => {
      const earlier = recoverUpTo(this.disk, this.log, this.settings, last);
      // A fuzzy snapshot that was finished after `last` may hold effects of the transactions being discarded.
      if (earlier?.tree.lastProcessedZxid !== last || !earlier.isComplete) return false;
      await this.txnLog.closeFor(() =>
        truncateLog(this.disk, this.log, this.settings, last, maxStoredBytes(this.settings)),
      );
      this.installData(earlier);
      this.snapshotter.last = earlier.snapshot;
      return true;
    });
  }

  /**
   * Replaces all data, in memory and on disk, with the leader's snapshot (SNAP) or a backup. The old files stay until
   * the new snapshot is durable, because a quorum member must never lose what it has acknowledged.
   * @throws {DiskError} (as a rejection)
   */
  async replaceWith(data: TreeAndSessions): Promise<void> {
    return this.whileIdle(async () => {
      await this.txnLog.closeFor(async () => {
        // The old files are set aside, and kept longer if the old tree has changes that the new one lacks.
        const relation = await compareHistories(this.tree, data.tree, this.clock);
        const set = beginReplacement(this.disk, this.log, this.settings, relation);
        // Once this file is durable, the replacement is decided: after a crash, the next startup finishes it.
        await this.snapshotter.write(data, { prefix: REPLACEMENT_PREFIX });
        finishReplacement(this.disk, this.log, this.settings, set);
      });
      this.installData({ ...this.data, ...data });
    });
  }

  /**
   * Runs a task once the snapshot and the fsync in progress have ended, and keeps backups waiting. A snapshot must not
   * hold data that is uncommitted or being replaced, and a file cannot be closed during its fsync.
   */
  private whileIdle<T>(task: () => Promise<T>): Promise<T> {
    return this.snapshotter.whileIdle(() => this.lastFsync.then(task, task));
  }

  private installData(data: Database['data']): void {
    this.data = data;
    this.lastAppended = data.tree.lastProcessedZxid;
    this.txnLog = new TxnLog(this.disk, this.settings.logDirectory, this.settings);
    this.committedLog.clear();
    this.snapshotter.onNewLog();
  }
}
