/**
 * The transaction log as a server writes it: entries gather in memory, `commit` writes them in one piece and syncs.
 *
 * Ahead of the entries the file is filled with zeroes. A sync then has no new length to record, only bytes, which makes
 * it about half as long; and a reader knows the end by them.
 *
 * Invariants: after a failed write or sync nothing is written any more, since nobody knows what is on the disk; a file
 * is in its folder, durably, before its first transaction is acknowledged; and it is made only when all transactions in
 * the file before it are durable, so that only the newest file can have a torn end.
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

/** What is written ahead at a time: not so much that the sync beside it would be waiting for it. */
const ZEROES = Buffer.alloc(0x2_0000);

/** Writes to other files that must be durable before any further transaction is. */
export interface WriteBarrier {
  /** Settles when the writes that are queued now are durable, and rejects if one has failed; null when there are none. */
  readonly pending: Promise<void> | null;
}

export interface TxnLogSettings {
  readonly forceSync: boolean;
  /** How much the file is filled with zeroes at a time, up to 128 KiB; 0 or less: not at all. */
  readonly preAllocSizeBytes: number;
  /** A new file is begun when this one has grown longer. Default, and 0 or less: only after `roll`. */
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
  /** In files that were left because they were too long. */
  private rolledBytes = 0;
  private rollRequested = false;
  private failure: unknown = null;

  /** @param directory the version-2 folder */
  constructor(disk: Disk, directory: string, settings: TxnLogSettings) {
    this.disk = disk;
    this.directory = directory;
    this.settings = settings;
  }

  /** Bytes of transactions since `roll` was called last. */
  get sizeBytes(): number {
    return (this.rollRequested ? 0 : this.rolledBytes + this.endBytes) + this.pending.sizeBytes;
  }

  append(transaction: Transaction): void {
    this.pending.add(transaction);
  }

  /** The same for one that is in serialized form already. */
  appendSerialized(txn: LoggedTxn): void {
    this.pending.addSerialized(txn);
  }

  /** Bytes that were appended since the last commit. */
  get pendingBytes(): number {
    return this.pending.sizeBytes;
  }

  /** The next commit begins a new file: not before, since the end of this one may be on its way to the disk. */
  roll(): void {
    this.rollRequested = true;
  }

  /**
   * Writes and syncs what was appended.
   * @throws whatever the disk said (as a rejection), now and at every later call
   */
  async commit(): Promise<void> {
    try {
      await (this.settings.isNonBlocking ? this.commitSerially() : this.sync(this.writePending()));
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

  /** The same, and the whole server waits for the disk: less work, when it is quick and nothing else is to be done. */
  commitNow(): void {
    invariant('one-log-commit-at-a-time', this.inFlight === null);
    try {
      const file = this.writePending();
      if (file === null) return;
      const padding = this.nextPadding();
      if (padding !== null) tryWritePadding(file, padding);
      if (this.settings.forceSync) file.syncNow();
    } catch (error) {
      throw this.recordFailure(error);
    }
  }

  /** What was appended and not committed is lost, and nothing can be committed any more. */
  close(): void {
    this.failure ??= new Error('the transaction log is closed');
    this.closeFile();
  }

  private recordFailure(error: unknown): unknown {
    this.failure ??= error;
    return this.failure;
  }

  /** @returns the file to sync; null when nothing was ever written */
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

  /** The same without blocking. What is appended meanwhile may have to wait for the next commit. */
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

  /** Assigns the oldest pending entries their place at the end of the file. */
  private nextSlice({ path }: DiskFile): { readonly bytes: Buffer; readonly positionBytes: number } {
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
    // At once: a log without it, as a crash may leave one, keeps Apache's servers before 3.9.3 from starting.
    file.writeNow(txnLogHeader(), 0);
    this.disk.syncDirectory(this.directory);
    return file;
  }

  private async openFileAsync(firstZxid: Zxid): Promise<DiskFile> {
    const file = this.startFile(await this.disk.openAsync(`${this.directory}/${formatLogName(firstZxid)}`, 'create'));
    await file.write(txnLogHeader(), 0);
    await this.disk.syncDirectoryAsync(this.directory);
    return file;
  }

  private startFile(file: DiskFile): DiskFile {
    this.file = file;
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

  /** The zeroes to be written now; null while half a step of them is left. */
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
 * Makes what was read from the newest file durable. The process that wrote it may have ended before a sync, or because one
 * had failed: then the operating system shows the bytes, and they are gone after a power cut. Another sync would not help,
 * since it takes them for written; so they are written once more.
 * @throws {DiskError} (as a rejection)
 */
export async function rewriteNewestLog(disk: Disk, directory: string): Promise<void> {
  disk.syncDirectory(directory);
  const newest = sortLogNames(disk.list(directory)).at(-1);
  if (!newest) return;
  const file = disk.open(`${directory}/${newest.name}`, 'write');
  try {
    const chunk = Buffer.alloc(ZEROES.length);
    for (let at = 0, count = file.read(chunk, 0); count > 0; at += count, count = file.read(chunk, at)) {
      const bytes = chunk.subarray(0, count);
      if (!bytes.equals(ZEROES.subarray(0, count))) file.writeNow(bytes, at);
    }
    // Where the file was cut, its length is a change like the bytes.
    const sizeBytes = file.sizeBytes();
    for (const length of [sizeBytes + 1, sizeBytes]) file.truncate(length);
    await file.sync();
  } finally {
    file.close();
  }
}

interface Padding {
  readonly bytes: Buffer;
  /** Where in the file, in bytes. */
  readonly at: number;
}

function tryWritePadding(file: DiskFile, { bytes, at }: Padding): void {
  try {
    file.writeNow(bytes, at);
  } catch (error) {
    ignoreDiskFull(error);
  }
}

/** A full disk is no reason to fail for want of zeroes: the entries themselves may still fit. */
function ignoreDiskFull(error: unknown): void {
  if (!(error instanceof DiskError) || error.code !== 'ENOSPC') throw error;
}
