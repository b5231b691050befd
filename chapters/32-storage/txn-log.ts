/**
 * The write-ahead log. Entries are buffered in memory, and `commit` writes and fsyncs them as one batch (group commit).
 *
 * The file is preallocated with zeros. An fsync then has no new file size to persist, which roughly halves its latency.
 * The zeros also mark the end of the log for readers.
 *
 * Invariants:
 * - After a failed write or fsync nothing more is written, because the state of the file is unknown.
 * - A file's directory entry is durable before its first transaction is acknowledged.
 * - A file is created only when the previous one is fully durable, so only the newest file can have a torn write.
 *
 * @apache server.persistence.FileTxnLog
 */
import { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import { type Disk, DiskError, type DiskFile } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/txn.js';
import { formatLogName, sortLogNames } from '#20-data-files/file-names.js';
import { FILE_HEADER_BYTES, txnLogHeader } from '#20-data-files/txn-log-format.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { LogIndex } from '#32-storage/txn-log/log-index.js';
import { PendingEntries } from '#32-storage/txn-log/pending-entries.js';

/** The largest preallocation step, small enough not to delay the concurrent fsync. */
const ZEROES = Buffer.alloc(0x2_0000);

/** Far more than one group commit and the padding after it. A log can be gigabytes long. */
const MAX_REWRITTEN_BYTES = 0x1000_0000;

/** Writes to other files that must be durable before any further transaction is. */
export interface WriteBarrier {
  /** Settles when the writes that are queued now are durable, and rejects if one has failed; null when there are none. */
  readonly pending: Promise<void> | null;
}

export interface TxnLogSettings {
  readonly forceSync: boolean;
  /** The preallocation step, capped at 128 KiB. 0 or less disables preallocation. */
  readonly preAllocSizeBytes: number;
  /** The log rolls when a file exceeds this size. If it is absent, 0 or less, only `roll` starts a new file. */
  readonly txnLogSizeLimitBytes?: number;
  /**
   * Whether `commit` also opens and writes its file off the event loop, as an ensemble member must: on a hung disk those
   * calls block too. Default: only the fsync is, which saves a hop to the thread pool.
   */
  readonly isNonBlocking?: boolean;
  /** What a non-blocking commit waits for. Default: nothing. */
  readonly barrier?: WriteBarrier;
}

export class TxnLog {
  readonly index = new LogIndex();
  private readonly disk: Disk;
  private readonly directory: string;
  private readonly settings: TxnLogSettings;
  private readonly pending = new PendingEntries();
  private file: DiskFile | null = null;
  /** The last non-blocking commit, while it is in flight. */
  private inFlight: Promise<unknown> | null = null;
  private endBytes = 0;
  private preallocatedBytes = 0;
  /** The bytes in files that were rolled because of the size limit since the last `roll`. */
  private rolledBytes = 0;
  private rollRequested = false;
  /** Whether the directory entry of the current file is durable. */
  private isFileLinked = false;
  /** Whether transactions were written after the last commit finished. */
  private hasUnsyncedWrites = false;
  private failure: unknown = null;

  /** @param directory the version-2 directory */
  constructor(disk: Disk, directory: string, settings: TxnLogSettings) {
    this.disk = disk;
    this.directory = directory;
    this.settings = settings;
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

  /**
   * Starts a new file at the next commit. It cannot start sooner, because the current file may have an fsync in flight.
   */
  roll(): void {
    this.rollRequested = true;
  }

  /**
   * Writes and fsyncs the appended transactions.
   * @throws the disk's error (as a rejection), from this call and every later one
   */
  async commit(): Promise<void> {
    try {
      if (this.settings.isNonBlocking) await this.commitSerially();
      else {
        await this.sync(this.writePending());
        this.hasUnsyncedWrites = false;
      }
    } catch (error) {
      throw this.recordFailure(error);
    }
  }

  /** Each commit writes where the previous one ended, so they run one at a time. */
  private async commitSerially(): Promise<void> {
    while (this.inFlight) await this.inFlight;
    try {
      this.inFlight = this.writePendingAsync().then((file) => this.sync(file));
      await this.inFlight;
      this.hasUnsyncedWrites = false;
    } finally {
      this.inFlight = null;
    }
  }

  private sync(file: DiskFile | null): Promise<unknown> | undefined {
    if (file === null) return undefined;
    const padding = this.nextPadding();
    const synced = this.settings.forceSync ? file.sync() : undefined;
    return padding === null
      ? synced
      : Promise.all([synced, file.write(padding.bytes, padding.at).catch(ignoreDiskFull)]);
  }

  /**
   * Like `commit`, but blocks the event loop. That is cheaper when the disk is fast and the server has no other work.
   */
  commitNow(): void {
    invariant('one-log-commit-at-a-time', this.inFlight === null);
    try {
      const file = this.writePending();
      if (file === null) return;
      const padding = this.nextPadding();
      if (padding !== null) tryWritePadding(file, padding);
      if (this.settings.forceSync) file.syncNow();
      this.hasUnsyncedWrites = false;
    } catch (error) {
      throw this.recordFailure(error);
    }
  }

  /** Discards uncommitted transactions and makes every later commit fail. */
  close(): void {
    this.failure ??= new Error('the transaction log is closed');
    this.closeFile();
  }

  private recordFailure(error: unknown): unknown {
    this.failure ??= error;
    return this.failure;
  }

  /** Returns the file to fsync, or null if nothing has been written yet. */
  private writePending(): DiskFile | null {
    if (this.failure) throw this.failure;
    const { firstZxid } = this.pending;
    if (firstZxid === null) return this.file;
    this.rollIfDue();
    const file = this.file ?? this.openFile(firstZxid);
    while (this.pending.firstZxid !== null) {
      const { bytes, positionBytes } = this.nextSlice(file);
      file.writeNow(bytes, positionBytes);
    }
    return file;
  }

  /**
   * Like `writePending`, but without blocking. Transactions appended meanwhile may have to wait for the next commit.
   */
  private async writePendingAsync(): Promise<DiskFile | null> {
    const { barrier } = this.settings;
    while (barrier?.pending) await barrier.pending;
    if (this.failure) throw this.failure;
    const { firstZxid, sizeBytes } = this.pending;
    if (firstZxid === null) return this.file;
    this.rollIfDue();
    const file = this.file ?? (await this.openFileAsync(firstZxid));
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

  private openFile(firstZxid: Zxid): DiskFile {
    const file = this.startFile(this.disk.open(`${this.directory}/${formatLogName(firstZxid)}`, 'create'));
    // Write the header immediately: Apache ZooKeeper before 3.9.3 cannot start if a crash leaves a log without one.
    file.writeNow(txnLogHeader(), 0);
    this.disk.syncDirectory(this.directory);
    this.isFileLinked = true;
    return file;
  }

  private async openFileAsync(firstZxid: Zxid): Promise<DiskFile> {
    const file = this.startFile(await this.disk.openAsync(`${this.directory}/${formatLogName(firstZxid)}`, 'create'));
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
    this.preallocatedBytes = FILE_HEADER_BYTES;
    // The log was closed while the file was being opened.
    if (this.failure) this.closeFile();
    return file;
  }

  private closeFile(): void {
    this.file?.close();
    this.file = null;
  }

  /** Returns the next zeros to preallocate, or null while at least half a step remains. */
  private nextPadding(): Padding | null {
    const stepBytes = Math.min(this.settings.preAllocSizeBytes, ZEROES.length);
    if (stepBytes <= 0 || this.preallocatedBytes - this.endBytes >= stepBytes / 2) return null;
    const at = Math.max(this.preallocatedBytes, this.endBytes);
    const bytes = ZEROES.subarray(0, stepBytes - (at % stepBytes));
    this.preallocatedBytes = at + bytes.length;
    return { bytes, at };
  }
}

/**
 * Makes the recovered contents of the newest log durable. The previous process may have exited before an fsync or after
 * a failed one, so the data may exist only in the page cache. After a failed fsync the kernel considers the pages clean
 * and another fsync would skip them, so they are rewritten first.
 * @throws {DiskError} (as a rejection)
 */
export async function rewriteNewestLog(disk: Disk, directory: string): Promise<void> {
  disk.syncDirectory(directory);
  const newest = sortLogNames(disk.list(directory)).at(-1);
  if (!newest) return;
  const file = disk.open(`${directory}/${newest.name}`, 'write');
  try {
    const chunk = Buffer.alloc(ZEROES.length);
    const sizeBytes = file.sizeBytes();
    const startBytes = Math.max(0, sizeBytes - MAX_REWRITTEN_BYTES);
    for (let at = startBytes, count = file.read(chunk, at); count > 0; at += count, count = file.read(chunk, at)) {
      const bytes = chunk.subarray(0, count);
      if (!bytes.equals(ZEROES.subarray(0, count))) file.writeNow(bytes, at);
    }
    // An earlier truncation may not be durable either, so dirty the file size too.
    for (const length of [sizeBytes + 1, sizeBytes]) file.truncate(length);
    await file.sync();
  } finally {
    file.close();
  }
}

interface Padding {
  readonly bytes: Buffer;
  /** The file offset in bytes. */
  readonly at: number;
}

function tryWritePadding(file: DiskFile, { bytes, at }: Padding): void {
  try {
    file.writeNow(bytes, at);
  } catch (error) {
    ignoreDiskFull(error);
  }
}

/** Preallocation may fail on a full disk while the entries themselves still fit. */
function ignoreDiskFull(error: unknown): void {
  if (!(error instanceof DiskError) || error.code !== 'ENOSPC') throw error;
}
