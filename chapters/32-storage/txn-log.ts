/**
 * The write-ahead log. Entries are buffered in memory, and `commit` writes and fsyncs them as one batch (group commit).
 * That is a commit to this server's disk, not Zab's COMMIT. The log is a series of files, each named after its first
 * zxid. To roll the log is to start the next file.
 *
 * Invariants:
 * - After a failed write or fsync nothing more is written, because the state of the file is unknown.
 * - A file's directory entry is durable before its first transaction is acknowledged.
 * - A file is created only when the previous one is fully durable, so only the newest file can have a torn write.
 *
 * @apache server.persistence.FileTxnLog
 */
import type { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import { type Disk, DiskError, type DiskFile } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { formatLogName } from '#20-data-files/file-names.js';
import { FILE_HEADER_BYTES, txnLogHeader } from '#20-data-files/txn-log-format.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { FilePadding } from '#32-storage/txn-log/file-padding.js';
import { LogIndex } from '#32-storage/txn-log/log-index.js';
import { PendingEntries } from '#32-storage/txn-log/pending-entries.js';

/** Writes to other files (the ensemble's membership) that must be durable before any further transaction is. */
export interface WriteBarrier {
  /** Settles when the writes that are queued now are durable, and rejects if one has failed; null when there are none. */
  readonly pending: Promise<void> | null;
}

export interface TxnLogSettings {
  /** False skips the fsync, which gives up durability. */
  readonly forceSync: boolean;
  /** The preallocation step, capped at 128 KiB. 0 or less disables preallocation. */
  readonly preAllocSizeBytes: number;
  /** The log rolls when a file exceeds this size. If it is absent, 0 or less, only `roll` starts a new file. */
  readonly txnLogSizeLimitBytes?: number;
  /** What `commit` waits for. Every ensemble member has one, and a standalone server has none. */
  readonly barrier?: WriteBarrier;
}

export class TxnLog {
  /** Maps zxids to file positions, so that a leader can find the transactions that a follower lacks. */
  readonly index = new LogIndex();
  private readonly disk: Disk;
  private readonly directory: string;
  private readonly settings: TxnLogSettings;
  /** The entries that have been appended and not yet written. */
  private readonly pending = new PendingEntries();
  /** Keeps the file filled with zeros ahead of its last entry, so that most fsyncs have no new file size to persist. */
  private readonly padding: FilePadding;
  private file: DiskFile | null = null;
  /** The last `commit`, while it is in flight. */
  private inFlight: Promise<unknown> | null = null;
  /** Where the next entry goes in the current file. */
  private endBytes = 0;
  /** The bytes in files that were rolled because of the size limit since the last `roll`. */
  private rolledBytes = 0;
  private rollRequested = false;
  /** Whether the directory entry of the current file is durable. */
  private isFileLinked = false;
  /** Whether transactions were written after the last commit finished. */
  private hasUnsyncedWrites = false;
  private failure: unknown = null;

  constructor(disk: Disk, directory: string, settings: TxnLogSettings) {
    this.disk = disk;
    this.directory = directory;
    this.settings = settings;
    this.padding = new FilePadding(settings.preAllocSizeBytes);
  }

  /** The number of bytes logged since the last `roll`. */
  get sizeBytes(): number {
    return (this.rollRequested ? 0 : this.rolledBytes + this.endBytes) + this.pending.sizeBytes;
  }

  append(transaction: Transaction): void {
    this.pending.add(transaction);
  }

  /** Like `append`, for a transaction that is already serialized. */
  appendSerialized(txn: LoggedTxn): void {
    this.pending.addSerialized(txn);
  }

  /** The number of bytes appended since the last commit. */
  get pendingBytes(): number {
    return this.pending.sizeBytes;
  }

  /** Whether a `commit` is in flight. */
  get isCommitting(): boolean {
    return this.inFlight !== null;
  }

  /** Starts a new file at the next commit. Until then, the current file may have an fsync in flight. */
  roll(): void {
    this.rollRequested = true;
  }

  /**
   * Writes and fsyncs the appended transactions. Every step runs off the event loop, because on a stalled disk even
   * opening a file or writing to it can hang.
   * @throws the disk's error (as a rejection), from this call and every later one
   */
  async commit(): Promise<void> {
    try {
      await this.commitSerially();
    } catch (error) {
      throw this.recordFailure(error);
    }
  }

  /** Each commit writes where the previous one ended, so they run one at a time. */
  private async commitSerially(): Promise<void> {
    while (this.inFlight) await this.inFlight;
    try {
      this.inFlight = this.writePending().then((file) => this.sync(file));
      await this.inFlight;
      this.hasUnsyncedWrites = false;
    } finally {
      this.inFlight = null;
    }
  }

  private sync(file: DiskFile | null): Promise<unknown> | undefined {
    if (file === null) return undefined;
    const synced = this.settings.forceSync ? file.sync() : undefined;
    const padded = this.padding.padFile(file, this.endBytes);
    return padded === null ? synced : Promise.all([synced, padded]);
  }

  /** Discards the pending entries and makes every later commit fail. */
  close(): void {
    this.failure ??= new Error('the transaction log is closed');
    this.closeFile();
  }

  /**
   * Closes the log, so that a task can change the data files. If it fails, only a restart can repair them, so later
   * commits and tasks report the same error, which stops the server.
   */
  async closeFor(changeFiles: () => void | Promise<void>): Promise<void> {
    if (this.failure) throw this.failure;
    this.failure = new Error('the transaction log is closed until a truncation or a new snapshot has been persisted');
    this.closeFile();
    try {
      await changeFiles();
    } catch (error) {
      this.failure = error;
      throw error;
    }
  }

  private recordFailure(error: unknown): unknown {
    this.failure ??= error;
    return this.failure;
  }

  /**
   * Transactions that are appended meanwhile may have to wait for the next commit.
   * @returns the file to fsync, or null if nothing has been written yet
   */
  private async writePending(): Promise<DiskFile | null> {
    const { barrier } = this.settings;
    while (barrier?.pending) await barrier.pending;
    if (this.failure) throw this.failure;
    const { firstZxid, sizeBytes } = this.pending;
    if (firstZxid === null) return this.file;
    this.rollIfDue();
    const file = this.file ?? (await this.openFile(firstZxid));
    const targetBytes = this.endBytes + sizeBytes;
    while (this.endBytes < targetBytes) {
      // The slice may include transactions that were appended after this commit began.
      while (barrier?.pending) await barrier.pending;
      const { bytes, positionBytes } = this.nextSlice(file);
      await file.write(bytes, positionBytes);
    }
    return file;
  }

  /** Drains the oldest pending entries and assigns them their position at the end of the file. */
  private nextSlice({ path }: DiskFile): { readonly bytes: Buffer; readonly positionBytes: number } {
    invariant('no-log-write-after-a-disk-error', !(this.failure instanceof DiskError));
    invariant('log-file-is-durable-before-its-first-transaction', this.isFileLinked);
    this.hasUnsyncedWrites = true;
    const positionBytes = this.endBytes;
    this.index.add(path, this.pending.firstZxid as Zxid, positionBytes);
    const bytes = this.pending.drainSlice();
    this.endBytes += bytes.length;
    return { bytes, positionBytes };
  }

  private rollIfDue(): void {
    if (this.rollRequested || this.exceedsSizeLimit()) {
      this.rolledBytes = this.rollRequested ? 0 : this.rolledBytes + this.endBytes;
      this.closeFile();
    }
    this.rollRequested = false;
  }

  private exceedsSizeLimit(): boolean {
    const { txnLogSizeLimitBytes = 0 } = this.settings;
    return txnLogSizeLimitBytes > 0 && this.endBytes > txnLogSizeLimitBytes;
  }

  private async openFile(firstZxid: Zxid): Promise<DiskFile> {
    const file = this.startFile(await this.disk.openAsync(`${this.directory}/${formatLogName(firstZxid)}`, 'create'));
    // Write the header immediately: Apache ZooKeeper before 3.9.3 cannot start if a crash leaves a log without one.
    await file.write(txnLogHeader(), 0);
    await this.disk.syncDirectoryAsync(this.directory);
    this.isFileLinked = true;
    return file;
  }

  private startFile(file: DiskFile): DiskFile {
    this.file = file;
    invariant('only-the-newest-log-file-has-unsynced-writes', !this.hasUnsyncedWrites);
    this.isFileLinked = false;
    this.endBytes = FILE_HEADER_BYTES;
    this.padding.onNewFile();
    // The log was closed while the file was being opened.
    if (this.failure) this.closeFile();
    return file;
  }

  private closeFile(): void {
    this.file?.close();
    this.file = null;
  }

  // ------------------------------------------- the same steps on the event loop, for a learner's synchronization

  /** Like `commit`, but blocks the event loop, so a server must not call it while it has clients. */
  commitNow(): void {
    invariant('one-log-commit-at-a-time', this.inFlight === null);
    try {
      const file = this.writePendingNow();
      if (file === null) return;
      this.padding.padFileNow(file, this.endBytes);
      if (this.settings.forceSync) file.syncNow();
      this.hasUnsyncedWrites = false;
    } catch (error) {
      throw this.recordFailure(error);
    }
  }

  private writePendingNow(): DiskFile | null {
    if (this.failure) throw this.failure;
    const { firstZxid } = this.pending;
    if (firstZxid === null) return this.file;
    this.rollIfDue();
    const file = this.file ?? this.openFileNow(firstZxid);
    while (this.pending.firstZxid !== null) {
      const { bytes, positionBytes } = this.nextSlice(file);
      file.writeNow(bytes, positionBytes);
    }
    return file;
  }

  private openFileNow(firstZxid: Zxid): DiskFile {
    const file = this.startFile(this.disk.open(`${this.directory}/${formatLogName(firstZxid)}`, 'create'));
    file.writeNow(txnLogHeader(), 0);
    this.disk.syncDirectory(this.directory);
    this.isFileLinked = true;
    return file;
  }
}
