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
  const files = new DataFiles(disk, log, settings);
  const loaded = loadNewestSnapshot(files, log, settings);
  const hasLogs = files.logs.length > 0;
  if (!loaded && hasLogs && !settings.trustEmptySnapshot) throw noSnapshotError(settings);
  const data = loaded ?? { tree: DataTree.fresh(settings), sessionTimeoutsMs: new Map<SessionId, number>() };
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
    isComplete: (loaded?.digest?.zxid ?? 0n) <= lastProcessedZxid,
  };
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
  const { upTo = MAX_ZXID } = settings;
  const snapshots = files.snapshots.filter((file) => file.zxid <= upTo);
  for (const [index, file] of snapshots.entries()) {
    try {
      return { ...files.load(file), skipped: snapshots.slice(0, index) };
    } catch (error) {
      if (!(error instanceof RecoveryError)) throw error;
      log.warn(`passing over a snapshot: ${error.message}`);
    }
  }
  if (snapshots.length === 0) return null;
  throw noValidSnapshotError(settings, snapshots.length);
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
  if (last !== null && next > expectedNextZxid(last, next)) throw logGapError(path, last, next);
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
    const { header, body, digest } = transaction;
    if (header.time > this.lastTimeMs) this.lastTimeMs = header.time;
    if (body.type === OpCode.createSession || body.type === OpCode.closeSession)
      recordSessionId(this.lastSessions, header.clientId);
    if (header.zxid < this.firstZxid || header.zxid > this.upTo) return;
    checkNoGap(this.last, header.zxid, path);
    applyTransaction(this.data, transaction);
    this.digests.onTxnApplied(header.zxid, digest, path);
    this.count++;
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
  files.removeUnwrittenLogs();
  const logs = logsFrom(files.logs, replay.firstZxid);
  for (const file of logs)
    files.replay(file, file === logs.at(-1), (transaction, path) => replay.add(transaction, path));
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
  const later = skipped.find(({ zxid: last }) => last > lastZxid && (last & 0xffff_ffffn) !== 0n);
  if (later) throw missingLogTailError(settings, later.name, lastZxid);
}
