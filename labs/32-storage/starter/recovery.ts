/**
 * Crash recovery: loads the newest valid snapshot and replays the transaction logs on top of it.
 *
 * The result contains every acknowledged transaction, and each transaction is applied completely or not at all. If the
 * files cannot guarantee that, recovery fails rather than returning partial data.
 *
 * @apache server.persistence.FileTxnSnapLog#restore
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
 * Recovers a server's data as of the last logged transaction, or as of `settings.upTo`. Without a snapshot, the history
 * starts from a fresh tree without sessions. The result's digest counts are those of one `DigestVerifier` that has seen
 * the whole replay, including its end (`finish`), and that warns through `log`. Every log that exists when
 * recovery starts counts for `isNew` and `noSnapshotError`, even one that was never written.
 * @throws {RecoveryError} `noSnapshotError` if there are logs but no snapshot, unless `trustEmptySnapshot` is set. Also
 * thrown if there are snapshots but none is usable, or if a gap or a skipped snapshot shows that data is missing
 * @throws {TxnLogError} if a log is corrupt
 * @lab 32.6
 */
export function recover(disk: Disk, log: Log, settings: RecoverySettings): RecoveryResult {
  throw new Error('lab 32.6 is not written yet: recover');
}

/** The snapshot that recovery starts from. */
export interface NewestSnapshot extends LoadedSnapshot {
  /** The newer snapshots that were unusable, newest first. */
  readonly skipped: readonly SnapshotFileName[];
}

/**
 * Loads the newest usable snapshot. Each unusable one is skipped with a warning, because an older snapshot plus more of
 * the log yields the same tree. `files.load` reports an unusable snapshot, and the reason, by throwing a
 * `RecoveryError`. Any other error says nothing about the snapshot and must propagate. Loading a snapshot is the most
 * expensive part of recovery, so none may be loaded needlessly.
 * @param settings if `upTo` is set, snapshots with a higher zxid are treated as if they did not exist
 * @returns null if there is no snapshot
 * @throws {RecoveryError} `noValidSnapshotError`, with the number tried, if there are snapshots but none is usable
 * @lab 32.1
 */
export function loadNewestSnapshot(
  files: Pick<DataFiles, 'snapshots' | 'load'>,
  log: Log,
  settings: RecoverySettings,
): NewestSnapshot | null {
  throw new Error('lab 32.1 is not written yet: loadNewestSnapshot');
}

/**
 * Checks that no transaction is missing between `last` and `next`. Within an epoch (the high 32 bits of a zxid), zxids
 * are consecutive, and a zxid that was already covered may appear again. A later epoch, not necessarily the next one,
 * starts with a counter (the low 32 bits) of 1. A counter of 0 follows without a gap only when the previous zxid's
 * counter overflows, which happens on a standalone server.
 * @param last the last zxid in the data; null if it is unknown because there never was a snapshot
 * @param next the next zxid in the logs
 * @param path the log that contains `next`
 * @throws {RecoveryError} `logGapError` if there is a gap
 * @lab 32.2
 */
export function checkNoGap(last: Zxid | null, next: Zxid, path: string): void {
  throw new Error('lab 32.2 is not written yet: checkNoGap');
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
   * Processes the next transaction from the logs. Replays it if the snapshot may lack it and it is not after `upTo`,
   * provided that no transaction is missing before it. A fuzzy snapshot may already contain its effects: that is
   * harmless, and an operation that fails for this reason is not an error. Each replayed transaction, even a
   * repeated one, is counted and reported to `digests` once it has been applied.
   *
   * `lastTimeMs` and `lastSessions` cover every transaction, whether replayed or not. Update `lastSessions` with
   * `recordSessionId` when a session is created or closed.
   * @param path the log that contains the transaction, for messages
   * @throws {RecoveryError} if a transaction is missing before this one
   * @lab 32.3
   */
  add(transaction: Transaction, path: string): void {
    throw new Error('lab 32.3 is not written yet: LogReplay.add');
  }

  /** The last zxid in the data, or null if it is unknown. */
  private get last(): Zxid | null {
    return this.hasSnapshot || this.count > 0 ? this.data.tree.lastProcessedZxid : null;
  }
}

/**
 * Feeds the logs to `replay`, starting with the one that may contain its first transaction. A log is named after its
 * first zxid and extends to the start of the next log. Only the last log may end in a torn write. A power loss can
 * leave further logs after it that were never written; `files` can remove those.
 *
 * @lab 32.4
 */
export function replayLogs(files: Pick<DataFiles, 'logs' | 'replay' | 'removeUnwrittenLogs'>, replay: LogReplay): void {
  throw new Error('lab 32.4 is not written yet: replayLogs');
}

/**
 * Checks that the logs reach at least as far as every skipped snapshot: the zxid in a snapshot's name was acknowledged,
 * even if the file is corrupt. The exception is a zxid whose low 32 bits are zero, which marks the start of an epoch
 * and is not a transaction.
 * @param skipped newest first
 * @param lastZxid the last zxid that was recovered
 * @throws {RecoveryError} `missingLogTailError`, naming the newest snapshot that proves that transactions are missing
 * @lab 32.5
 */
export function checkLogCoversSkippedSnapshots(
  settings: RecoverySettings,
  skipped: readonly SnapshotFileName[],
  lastZxid: Zxid,
): void {
  throw new Error('lab 32.5 is not written yet: checkLogCoversSkippedSnapshots');
}
