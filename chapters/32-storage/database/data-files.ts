/**
 * Reads a server's snapshots and transaction logs for recovery, one file at a time, and truncates a torn write at the
 * end of the newest log.
 */
import { type Disk, DiskError, type DiskFile, type Log } from '#00-introduction/world.js';
import type { DataNode } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import type { ZxidDigest } from '#01-data-model/digest/tree-digest.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { hex, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { type LogFileName, type SnapshotFileName, sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { corruptLastEntryError } from '#20-data-files/io/corrupt-last-entry.js';
import { PrefetchedFile, type ReadableFile } from '#20-data-files/io/prefetched-file.js';
import { decompress } from '#20-data-files/io/snapshot-compression.js';
import { TxnLogError, toUnreadableTxnError } from '#20-data-files/io/txn-log-error.js';
import { isPlausibleSnapshot } from '#20-data-files/snapshot-format.js';
import { ContentError, readSnapshot, SnapshotError } from '#20-data-files/snapshot-reader.js';
import { isFirstSectorUnwritten } from '#20-data-files/torn-tail.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { readTxnLog, type TxnLogOptions } from '#20-data-files/txn-log-reader.js';
import { saveTail } from '#32-storage/discarded/save-tail.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import type { StartupProgress } from '#32-storage/startup/startup-progress.js';
import type { TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import { lowerInt } from '#runtime/long-halves.js';
import { withFile } from '#runtime/with-file.js';

export interface RecoverySettings {
  readonly snapshotDirectory: string;
  readonly logDirectory: string;
  readonly extendedTypes: boolean;
  /** Whether to maintain and verify the tree digest. */
  readonly digest: boolean;
  readonly maxElementBytes: number;
  readonly trustEmptySnapshot: boolean;
  /** Ignore transactions and snapshots after this zxid. Default: no limit. */
  readonly upTo?: Zxid;
  /** Reports progress while the files are read. Default: none. */
  readonly progress?: StartupProgress;
  /** Called by `DataFiles.load` for a usable snapshot. */
  readonly onSnapshotLoaded?: (snapshot: SnapshotFileName) => void;
  /** Called when complete transactions are discarded along with a torn write. */
  readonly onTxnsDiscarded?: () => void;
  /** Collects the changes to the files. Default: they are made at once. */
  readonly pending?: PendingCleanUp;
}

/** What recovery would change, once the server has accepted its result. */
export interface PendingCleanUp {
  /** The names of the logs that count as removed. */
  readonly emptyLogs: Set<string>;
  readonly steps: (() => void)[];
}

export const maxStoredBytes = ({ maxElementBytes }: Pick<RecoverySettings, 'maxElementBytes'>): number =>
  Math.max(maxElementBytes, MAX_STORED_BYTES);

/** The contents of a snapshot. */
export interface LoadedSnapshot extends TreeAndSessions {
  /** The tree's zxid and digest when the last node was written. Null if the snapshot has no digest. */
  readonly digest: ZxidDigest | null;
  /** The last zxid that the file itself records, as ZooKeeper 3.9's files do. The tree's comes from the file's name. */
  readonly recordedZxid?: Zxid | null;
  /** The latest mtime of any node, in milliseconds since the Unix epoch, or 0. */
  readonly lastTimeMs: number;
}

export class DataFiles {
  private readonly disk: Disk;
  private readonly log: Log;
  private readonly settings: RecoverySettings;

  constructor(disk: Disk, log: Log, settings: RecoverySettings) {
    this.disk = disk;
    this.log = log;
    this.settings = settings;
  }

  /** Newest first. Any of them may be corrupt. */
  get snapshots(): SnapshotFileName[] {
    return sortSnapshotNames(this.disk.list(this.settings.snapshotDirectory));
  }

  /** Oldest first. */
  get logs(): LogFileName[] {
    const { logDirectory, pending } = this.settings;
    return sortLogNames(this.disk.list(logDirectory)).filter(({ name }) => !pending?.emptyLogs.has(name));
  }

  /** @throws {RecoveryError} if the snapshot is corrupt, or is unreadable and may be skipped */
  load(snapshot: SnapshotFileName): LoadedSnapshot {
    let file: DiskFile | null = null;
    try {
      file = this.disk.open(`${this.settings.snapshotDirectory}/${snapshot.name}`, 'read');
      const loaded = loadSnapshot(file, snapshot, this.settings);
      this.settings.onSnapshotLoaded?.(snapshot);
      return loaded;
    } catch (error) {
      throw toRecoveryError(error, snapshot);
    } finally {
      file?.close();
    }
  }

  /** Like `load`, but first reads the whole file into memory without blocking. */
  async loadAsync(snapshot: SnapshotFileName): Promise<LoadedSnapshot> {
    let file: DiskFile | null = null;
    try {
      file = await this.disk.openAsync(`${this.settings.snapshotDirectory}/${snapshot.name}`, 'read');
      const prefetched = new PrefetchedFile(file);
      await prefetched.prefetch(Number.POSITIVE_INFINITY);
      return loadSnapshot(prefetched, snapshot, this.settings);
    } catch (error) {
      throw toRecoveryError(error, snapshot);
    } finally {
      file?.close();
    }
  }

  /**
   * Passes each transaction of a log to `onTransaction`, in order.
   * @param isLastLog only the last log may end in a torn write, which is truncated after the last complete transaction
   * @param onTransaction also receives the log's path, for error messages
   * @throws {TxnLogError} if the log is corrupt
   */
  replay(
    { name }: LogFileName,
    isLastLog: boolean,
    onTransaction: (transaction: Transaction, path: string) => void,
  ): void {
    const path = `${this.settings.logDirectory}/${name}`;
    const file = this.disk.open(path, 'read');
    try {
      const reader = readTxnLog(this.settings.progress?.track(file) ?? file, this.readerOptions(isLastLog));
      for (const { transaction, startBytes } of reader) {
        try {
          onTransaction(transaction, path);
        } catch (error) {
          throw toUnreadableTxnError(error, path, startBytes);
        }
      }
      if (isLastLog && reader.end.needsTruncation) {
        const { endBytes, reason } = reader.end;
        const corruption =
          reason === 'torn-entry' && corruptLastEntryError(file, endBytes, maxStoredBytes(this.settings));
        if (corruption) throw corruption;
        if (reason === 'torn-batch') this.backUpTail(path, endBytes);
        this.cleanUp(() => this.truncate(path, endBytes));
      }
    } finally {
      file.close();
    }
  }

  /**
   * Removes trailing logs that were created just before a power loss but never written. Otherwise the log before them,
   * which may have a torn write, would not count as the last one.
   */
  removeUnwrittenLogs(): void {
    const names = this.logs;
    for (let last = names.pop(); last !== undefined; last = names.pop()) {
      const path = `${this.settings.logDirectory}/${last.name}`;
      if (this.isWritten(path)) return;
      this.settings.pending?.emptyLogs.add(last.name);
      this.cleanUp(() => this.remove(path));
    }
  }

  private cleanUp(step: () => void): void {
    if (this.settings.pending) this.settings.pending.steps.push(step);
    else step();
  }

  private truncate(path: string, endBytes: number): void {
    this.log.warn(`${path}: truncating a torn write after the last complete transaction, at offset ${endBytes}`);
    const file = this.disk.open(path, 'write');
    try {
      file.truncate(endBytes);
      file.syncNow();
    } finally {
      file.close();
    }
  }

  private remove(path: string): void {
    this.log.warn(
      `${path}: removing this empty log. That is normal if the server crashed or lost power while creating it. ` +
        'Otherwise the file has lost its transactions.',
    );
    this.disk.remove(path);
    this.disk.syncDirectory(this.settings.logDirectory);
  }

  private isWritten(path: string): boolean {
    const file = this.disk.open(path, 'read');
    try {
      const reader = readTxnLog(file, this.readerOptions(true));
      return reader.next() !== null || reader.end.reason !== 'no-header';
    } catch (error) {
      if (!(error instanceof TxnLogError && isFirstSectorUnwritten(file))) throw error;
      this.backUpTail(path, 0);
      return false;
    } finally {
      file.close();
    }
  }

  /** Saves a copy of the tail that is about to be truncated, because it contains complete transactions. */
  private backUpTail(path: string, fromBytes: number): void {
    this.settings.onTxnsDiscarded?.();
    this.cleanUp(() => withFile(this.disk, path, (file) => saveCutOffTail(this.disk, this.log, file, fromBytes)));
  }

  private readerOptions(isLastLog: boolean): TxnLogOptions {
    return { maxEntryBytes: maxStoredBytes(this.settings), isLastLog, onTornTail: 'cut' };
  }
}

function saveCutOffTail(disk: Disk, log: Log, file: DiskFile, fromBytes: number): void {
  const directory = file.path.slice(0, file.path.lastIndexOf('/'));
  // Apache's server treats any file named `log.*` as a transaction log.
  const path = `${directory}/cut-off.${file.path.slice(directory.length + 1)}.from-${fromBytes}`;
  if (!saveTail(disk, log, path, { source: file, startBytes: fromBytes, endBytes: file.sizeBytes() })) return;
  log.warn(
    `saved the discarded part of the log as ${path}, because it contains complete transactions. After a power loss this is ` +
      'expected: they were never acknowledged, and you can delete the file. Otherwise the disk has lost data: copy the file ' +
      'elsewhere before a purge deletes it, and restore from a backup.',
  );
}

/** Recovery can check that the logs make up for a skipped snapshot, unless its zxid is the start of an epoch. */
function toRecoveryError(error: unknown, { zxid }: SnapshotFileName): unknown {
  const maySkip = error instanceof DiskError && (error.code === 'EIO' || lowerInt(zxid) !== 0);
  return maySkip || error instanceof SnapshotError ? new RecoveryError(error.message) : error;
}

/** @throws {RecoveryError | SnapshotError | DiskError} */
function loadSnapshot(file: ReadableFile, { zxid }: SnapshotFileName, settings: RecoverySettings): LoadedSnapshot {
  const { path } = file;
  const tree = new DataTree(settings);
  const sessionTimeoutsMs = new Map<SessionId, number>();
  let lastTimeMs = 0;
  if (!isPlausibleSnapshot(file))
    throw new RecoveryError(`${path}: the snapshot is incomplete or corrupt; the file was left in place`);
  const sections = readSnapshot(
    decompress(settings.progress?.track(file) ?? file),
    {
      session: (id, timeoutMs) => {
        // After a corrupt count, the nodes are read as sessions and could fill the heap. Their zeros soon repeat an ID.
        if (sessionTimeoutsMs.has(id)) throw new ContentError('bad-content', `session 0x${hex(id)} appears twice`);
        sessionTimeoutsMs.set(id, timeoutMs);
      },
      acl: (aclId, acl) => tree.acls.restore(Number(aclId), acl),
      treeNode: (nodePath, node) => {
        restoreNode(tree, path, nodePath, node);
        if (node.mtime > lastTimeMs) lastTimeMs = node.mtime;
      },
    },
    { maxElementBytes: maxStoredBytes(settings) },
  );
  tree.createReservedNodes();
  tree.quotas.restore();
  tree.acls.purgeUnused();
  tree.lastProcessedZxid = zxid;
  if (tree.digest !== null && sections.digest !== null) tree.digest.fuzzyUntilZxid = sections.digest.zxid;
  return { tree, sessionTimeoutsMs, digest: sections.digest, recordedZxid: sections.lastProcessedZxid, lastTimeMs };
}

/** The checksum is verified only at the end of the file, so the node may be corrupt. */
function restoreNode(tree: DataTree, path: string, nodePath: string, node: DataNode): void {
  try {
    tree.restoreNode(nodePath, node);
  } catch (error) {
    if (!(error instanceof KeeperException)) throw error;
    const problem = error.code === ErrorCode.NodeExists ? 'appears twice' : 'appears before its parent';
    throw new RecoveryError(
      `${path}: the snapshot is corrupt: node ${nodePath} ${problem}; the file was left in place`,
    );
  }
}
