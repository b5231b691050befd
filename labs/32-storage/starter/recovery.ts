/**
 * What a server does before it serves: loads the newest snapshot that is whole, and replays the logs on top of it.
 *
 * What comes out has everything that was ever acknowledged, and each transaction whole or not at all. Where the files don't
 * give that, there is an error, and no smaller truth.
 *
 * @apache server.persistence.FileTxnSnapLog#restore
 */
import type { Disk, Log } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { DigestVerifier } from '#01-data-model/digest/digest-verifier.js';
import { type SessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/txn.js';
import { logsFrom, type SnapshotFileName } from '#20-data-files/file-names.js';
import { expectedNextZxid } from '#20-data-files/next-zxid.js';
import { DataFiles, type LoadedSnapshot, type RecoverySettings } from '#32-storage/data-files.js';
import {
  logGapError,
  missingLogTailError,
  noSnapshotError,
  noValidSnapshotError,
  RecoveryError,
} from '#32-storage/startup/recovery-error.js';
import { applyTransaction, recordSessionId, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';

export interface RecoveryResult extends TreeAndSessions {
  /** The latest time in the data, in milliseconds since 1970: no transaction is known to be younger. 0 when there is none. */
  readonly lastTimeMs: number;
  /** Of the sessions that began or ended in the logs, the largest number that each server has given, by its top byte. */
  readonly lastSessions: Map<number, SessionId>;
  /** How many transactions were replayed. */
  readonly replayed: number;
  /** How many digests of the tree were compared, and how many of them were not what they should be. */
  readonly digestsCompared: number;
  readonly digestMismatches: number;
  /** Neither snapshot nor log was there. */
  readonly isNew: boolean;
  /**
   * False: the snapshot was finished after the last transaction that is in the logs, so it may hold half of what later ones did.
   * A member of an ensemble may have this after a power cut, and gets them from its leader; a server that is alone has lost them.
   */
  readonly isComplete: boolean;
}

const MAX_ZXID = zxid(2n ** 63n - 1n);

/**
 * Brings the data of a server back. They begin with the newest snapshot, or with a fresh tree without sessions when there is
 * none. The logs are replayed on top of it, and at last there is the question whether that was all. The digests are compared
 * meanwhile, by one `DigestVerifier`, which wants to know when the replay is over (`finish`).
 * @throws {RecoveryError} `noSnapshotError`: there are logs and no snapshot, and `trustEmptySnapshot` does not say that there never
 *   was one. No snapshot of several is whole, or a transaction is missing
 * @throws {TxnLogError} a log is damaged
 * @lab 32.6
 */
export function recover(disk: Disk, log: Log, settings: RecoverySettings): RecoveryResult {
  throw new Error('lab 32.6 is not written yet: recover');
}

/** The snapshot that a start begins with. */
export interface NewestSnapshot extends LoadedSnapshot {
  /** Newer ones that can't be used. */
  readonly skipped: readonly SnapshotFileName[];
}

/**
 * Loads the newest snapshot that can be used. One that can't is passed over with a warning: an older one makes the same tree,
 * with more of the logs. `files.load` says by a `RecoveryError` that it is one of those, and why; any other error is none of
 * the snapshot's.
 * @param settings snapshots of a later transaction than `upTo` don't count, if it is there
 * @returns null when there is no snapshot
 * @throws {RecoveryError} `noValidSnapshotError`: there are some, and none can be used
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
 * Looks whether a transaction is missing. Within an epoch, which is the upper half of a zxid, one follows the other; a number may
 * also come again. A later epoch, which need not be the next one, begins with 1 in the lower half.
 * @param last the last transaction that the data have; null when nobody knows, since there never was a snapshot
 * @param next the next one in the logs
 * @param path of the log that has it
 * @throws {RecoveryError} `logGapError`
 * @lab 32.2
 */
export function checkNoGap(last: Zxid | null, next: Zxid, path: string): void {
  throw new Error('lab 32.2 is not written yet: checkNoGap');
}

/** Transactions of the logs, done once more. */
export class LogReplay {
  /** The first that the snapshot may lack. It may have this one and later ones in part. */
  readonly firstZxid: Zxid;
  /** How many were repeated. */
  count = 0;
  /** Of all transactions in the logs, also those that the snapshot has. */
  lastTimeMs = 0;
  readonly lastSessions = new Map<number, SessionId>();
  private readonly data: TreeAndSessions;
  private readonly hasSnapshot: boolean;
  private readonly digests: Pick<DigestVerifier, 'onTxnApplied'>;
  private readonly upTo: Zxid;

  /**
   * @param data are changed
   * @param hasSnapshot whether they are those of a snapshot. If not, nobody knows which transaction was the first
   * @param upTo those after this one are not repeated. Default: all are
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
   * Takes the next transaction of the logs, and repeats it if the snapshot may lack it, and it is not after `upTo`: as long as
   * none is missing before it. What the snapshot has of it already does no harm, and a step that fails for that reason is no
   * error. Of each that was repeated, `digests` is told.
   *
   * `lastTimeMs` and `lastSessions` (by `recordSessionId`, where a session begins or ends) are of all that are in the logs.
   * @param path of the log, for messages
   * @throws {RecoveryError} something is missing before it
   * @lab 32.3
   */
  add(transaction: Transaction, path: string): void {
    throw new Error('lab 32.3 is not written yet: LogReplay.add');
  }

  /** The last transaction that the data have; null when nobody knows. */
  private get last(): Zxid | null {
    return this.hasSnapshot || this.count > 0 ? this.data.tree.lastProcessedZxid : null;
  }
}

/**
 * Gives the logs to `replay`, from the one on that may have its first transaction. A log is named after the first that is in
 * it, and goes on until the next one begins. Only the last log may end in the middle of a transaction, and after a power cut
 * there may be others behind it in which nothing was ever written: `files` can remove them.
 * @lab 32.4
 */
export function replayLogs(files: Pick<DataFiles, 'logs' | 'replay' | 'removeUnwrittenLogs'>, replay: LogReplay): void {
  throw new Error('lab 32.4 is not written yet: replayLogs');
}

/**
 * Snapshots that were passed over tell how far the logs have to lead: what was in them was acknowledged. Only one whose
 * number ends with 32 zero bits tells nothing, since an epoch begins without a transaction.
 * @param skipped newest first
 * @param lastZxid the last transaction that is there now
 * @throws {RecoveryError} `missingLogTailError`, with the name of the newest that was made after that
 * @lab 32.5
 */
export function checkLogCoversSkippedSnapshots(
  settings: RecoverySettings,
  skipped: readonly SnapshotFileName[],
  lastZxid: Zxid,
): void {
  throw new Error('lab 32.5 is not written yet: checkLogCoversSkippedSnapshots');
}
