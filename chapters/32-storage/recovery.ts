/**
 * Crash recovery: loads the newest valid snapshot and replays the transaction logs on top of it.
 *
 *     snapshot.23    everything up to zxid 0x23, and perhaps parts of later transactions
 *     log.1          transactions 0x1 to 0x20     not read
 *     log.21         transactions 0x21 to 0x32    replayed from 0x24
 *
 * A snapshot is *fuzzy*, because the server keeps applying transactions while it writes one. Replay repairs that:
 * transactions are idempotent, so applying them again in order gives the same tree.
 *
 * Invariant: the result contains every acknowledged transaction, and each transaction is applied completely or not at
 * all, unless `isComplete` is false. Zoowalk only: recovery fails whenever the files show that some are missing. Apache's
 * server often starts anyway.
 *
 * @apache server.persistence.FileTxnSnapLog#restore
 */
import type { Disk, Log } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { DigestVerifier } from '#01-data-model/digest/digest-verifier.js';
import { type SessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { logsFrom, type SnapshotFileName } from '#20-data-files/file-names.js';
import { expectedNextZxid } from '#20-data-files/next-zxid.js';
import { DataFiles, type LoadedSnapshot, type RecoverySettings } from '#32-storage/database/data-files.js';
import {
  logGapError,
  missingLogTailError,
  noSnapshotError,
  noValidSnapshotError,
  RecoveryError,
} from '#32-storage/startup/recovery-error.js';
import { applyTransaction, recordSessionId, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';

export interface RecoveryResult extends TreeAndSessions {
  /** The latest timestamp in the snapshot or the logs, in milliseconds since the Unix epoch, or 0. */
  readonly lastTimeMs: number;
  /** The highest session ID created or closed in the logs, per issuing server (the ID's top byte). */
  readonly lastSessions: Map<number, SessionId>;
  /** The number of transactions replayed. */
  readonly replayed: number;
  /** The number of tree digests compared, and how many of them did not match. */
  readonly digestsCompared: number;
  readonly digestMismatches: number;
  /** True if there was neither a snapshot nor a log. */
  readonly isNew: boolean;
  /**
   * False if the snapshot was finished after the last transaction in the logs, so that it may hold partial effects of
   * later ones. This can happen to an ensemble member after a power loss, and its leader supplies the rest. On a
   * standalone server it means data loss.
   */
  readonly isComplete: boolean;
}

const MAX_ZXID = zxid(2n ** 63n - 1n);

/**
 * Rebuilds a server's tree and sessions from disk, as of the last logged transaction or `settings.upTo`.
 * @throws {RecoveryError} if no snapshot is usable, or the files show that data is missing
 * @throws {TxnLogError} if a log is corrupt
 * @lab 32.6
 */
export function recover(disk: Disk, log: Log, settings: RecoverySettings): RecoveryResult {
  const files = new DataFiles(disk, log, settings);
  const loaded = loadNewestSnapshot(files, log, settings);
  const hasLogs = files.logs.length > 0;
  // A new server writes a snapshot before it logs anything, so logs without one mean that files were lost.
  if (!loaded && hasLogs && !settings.trustEmptySnapshot) throw noSnapshotError(settings);
  const data = loaded ?? { tree: DataTree.fresh(settings), sessionTimeoutsMs: new Map<SessionId, number>() };
  // The files record digests (hashes) of the tree. A replayed tree that does not match them causes a warning.
  const digests = new DigestVerifier(data.tree, loaded?.digest ?? null, (message) => log.warn(message));
  const replay = new LogReplay(data, loaded !== null, digests, settings.upTo);
  replayLogs(files, replay);
  const { lastProcessedZxid } = data.tree;
  checkLogCoversSkippedSnapshots(settings, loaded?.skipped ?? [], lastProcessedZxid);
  digests.finish();
  return {
    tree: data.tree,
    sessionTimeoutsMs: data.sessionTimeoutsMs,
    lastTimeMs: Math.max(loaded?.lastTimeMs ?? 0, replay.lastTimeMs),
    lastSessions: replay.lastSessions,
    replayed: replay.count,
    digestsCompared: digests.compared,
    digestMismatches: digests.mismatches,
    isNew: !loaded && !hasLogs,
    // A snapshot's digest names the last transaction that had been applied when the snapshot was finished.
    isComplete: (loaded?.digest?.zxid ?? 0n) <= lastProcessedZxid,
  };
}

/** The snapshot that recovery starts from. */
export interface NewestSnapshot extends LoadedSnapshot {
  /** The newer snapshots that were unusable, newest first. */
  readonly skipped: readonly SnapshotFileName[];
}

/**
 * Tries the snapshots from newest to oldest, and returns the first one that loads. Skipping a corrupt one is safe,
 * because an older snapshot plus more of the log yields the same tree.
 * @param settings if `upTo` is set, snapshots with a higher zxid are ignored
 * @returns null if there is no snapshot
 * @throws {RecoveryError} if there are snapshots but none is usable
 * @lab 32.1
 */
export function loadNewestSnapshot(
  files: Pick<DataFiles, 'snapshots' | 'load'>,
  log: Log,
  settings: RecoverySettings,
): NewestSnapshot | null {
  const { upTo = MAX_ZXID } = settings;
  const snapshots = files.snapshots.filter((file) => file.zxid <= upTo);
  for (const [index, file] of snapshots.entries()) {
    try {
      return { ...files.load(file), skipped: snapshots.slice(0, index) };
    } catch (error) {
      // Any other error does not show that the snapshot is safe to skip.
      if (!(error instanceof RecoveryError)) throw error;
      log.warn(`skipping an unusable snapshot: ${error.message}`);
    }
  }
  if (snapshots.length === 0) return null;
  throw noValidSnapshotError(settings, snapshots.length);
}

/**
 * Checks that no transaction is missing between `last` and `next`. Zxids are consecutive within an epoch, so a jump
 * means that committed writes were lost. Zoowalk only: the check also applies right after the snapshot, and a new epoch
 * has to start with the counter 1.
 * @param last the last zxid in the data; null if it is unknown because there never was a snapshot
 * @param path the log that contains `next`
 * @throws {RecoveryError} if there is a gap
 * @lab 32.2
 */
export function checkNoGap(last: Zxid | null, next: Zxid, path: string): void {
  if (last !== null && next > expectedNextZxid(last, next)) throw logGapError(path, last, next);
}

/** Replays logged transactions onto the data from a snapshot. */
export class LogReplay {
  /**
   * The first zxid that the snapshot may lack. A fuzzy snapshot may hold some effects of this and later transactions.
   */
  readonly firstZxid: Zxid;
  /** The number of transactions replayed. */
  count = 0;
  /** Covers every transaction passed to `add`, including those that are not replayed. */
  lastTimeMs = 0;
  readonly lastSessions = new Map<number, SessionId>();
  private readonly data: TreeAndSessions;
  private readonly hasSnapshot: boolean;
  private readonly digests: Pick<DigestVerifier, 'onTxnApplied'>;
  private readonly upTo: Zxid;

  /**
   * @param data modified in place
   * @param hasSnapshot whether `data` comes from a snapshot. If not, the log may start at any zxid
   * @param upTo the last zxid to replay. Default: no limit
   */
  constructor(
    data: TreeAndSessions,
    hasSnapshot: boolean,
    digests: Pick<DigestVerifier, 'onTxnApplied'>,
    upTo = MAX_ZXID,
  ) {
    this.data = data;
    this.hasSnapshot = hasSnapshot;
    this.digests = digests;
    this.upTo = upTo;
    this.firstZxid = zxid(data.tree.lastProcessedZxid + 1n);
  }

  /**
   * Replays a logged transaction, unless it precedes `firstZxid` or follows `upTo`. There is no need to find out
   * whether the fuzzy snapshot already has its effects, because applying it again is harmless.
   * @param path the log that contains the transaction, for messages
   * @throws {RecoveryError} if a transaction is missing before this one
   * @lab 32.3
   */
  add(transaction: Transaction, path: string): void {
    const { header, digest } = transaction;
    // Skipped transactions count here too, so that the server never issues a session ID twice.
    this.recordTimeAndSession(transaction);
    if (header.zxid < this.firstZxid || header.zxid > this.upTo) return;
    checkNoGap(this.last, header.zxid, path);
    // Its error code is ignored. If it creates a znode that the snapshot already has, the rest of the replay corrects that.
    applyTransaction(this.data, transaction);
    this.digests.onTxnApplied(header.zxid, digest, path);
    this.count++;
  }

  /**
   * Keeps `lastTimeMs` and `lastSessions` up to date.
   *
   * @lab 32.3 helper
   */
  private recordTimeAndSession({ header, body }: Transaction): void {
    if (header.time > this.lastTimeMs) this.lastTimeMs = header.time;
    if (body.type === OpCode.createSession || body.type === OpCode.closeSession)
      recordSessionId(this.lastSessions, header.clientId);
  }

  /** The last zxid in the data, or null if it is unknown. */
  private get last(): Zxid | null {
    return this.hasSnapshot || this.count > 0 ? this.data.tree.lastProcessedZxid : null;
  }
}

/**
 * Feeds the logs to `replay`. A log is named after its first zxid, so the first one needed is the last that starts at
 * or before `replay.firstZxid`. Zoowalk only: a half-written last entry is tolerated in the last log alone, because
 * the server starts a new log only once the previous one is durable.
 *
 * @lab 32.4
 */
export function replayLogs(files: Pick<DataFiles, 'logs' | 'replay' | 'removeUnwrittenLogs'>, replay: LogReplay): void {
  // A power loss can leave a log that was created but never written, which would be mistaken for the last one.
  files.removeUnwrittenLogs();
  const logs = logsFrom(files.logs, replay.firstZxid);
  for (const file of logs)
    files.replay(file, file === logs.at(-1), (transaction, path) => replay.add(transaction, path));
}

/**
 * Zoowalk only: checks that the replay got as far as every skipped snapshot. Even if the file is corrupt, the zxid in
 * its name proves that the history once reached that point.
 * @param skipped newest first
 * @param lastZxid the last zxid that was recovered
 * @throws {RecoveryError} if the end of the log is missing
 * @lab 32.5
 */
export function checkLogCoversSkippedSnapshots(
  settings: RecoverySettings,
  skipped: readonly SnapshotFileName[],
  lastZxid: Zxid,
): void {
  // A zxid with the counter 0 marks the start of an epoch. It is not a transaction, so no log contains it.
  const later = skipped.find(({ zxid: last }) => last > lastZxid && (last & 0xffff_ffffn) !== 0n);
  if (later) throw missingLogTailError(settings, later.name, lastZxid);
}
