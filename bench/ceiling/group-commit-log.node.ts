/**
 * The ceiling server's log: one write and one fdatasync for everything that arrived since the previous ones.
 *
 * No single way to sync is the fastest for all loads. Blocking wins when every client waits for the disk anyway, and the
 * thread pool wins when there is other work: reads, new connections, or the replies to a large batch.
 *
 * Invariant: at most one batch is being synced, so batches become durable in order.
 */
import { Buffer } from 'node:buffer';
import { fdatasync, fdatasyncSync, openSync, writeSync } from 'node:fs';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';

export interface LogFile {
  write(bytes: Buffer): void;
  /** @param isBlocking whether to sync on the event loop instead of in the thread pool */
  sync(isBlocking: boolean, onDurable: () => void): void;
}

export interface Batch {
  /** Called in order once the batch is durable. Null from then on. */
  waiters: (() => void)[] | null;
}

const FILE_BYTES = 64 << 20;
const PAGE_BYTES = 4096;
const LARGE_BATCH_RECORDS = 48;
/** How many batches go to the thread pool after the last sign of other work. */
const ASYNC_BATCHES = 16;

export class GroupCommitLog {
  private readonly file: LogFile;
  private readonly records = new BinaryOutputArchive();
  private batch: Batch = { waiters: [] };
  private recordCount = 0;
  private asyncBatchesRemaining = 0;
  private isBusy = false;

  constructor(file: LogFile) {
    this.file = file;
  }

  /** @returns the batch that the record belongs to */
  append(record: Buffer): Batch {
    this.records.writeRaw(record);
    this.recordCount++;
    if (!this.isBusy) setImmediate(() => this.flush());
    this.isBusy = true;
    return this.batch;
  }

  /** Keeps the event loop free during the next few syncs. */
  expectOtherWork(): void {
    this.asyncBatchesRemaining = ASYNC_BATCHES;
  }

  private flush(): void {
    const { batch, records } = this;
    const isLarge = this.recordCount >= LARGE_BATCH_RECORDS;
    if (isLarge) this.expectOtherWork();
    this.file.write(records.bytes());
    records.reset();
    this.recordCount = 0;
    this.batch = { waiters: [] };
    this.file.sync(this.asyncBatchesRemaining-- <= 0, () => {
      this.isBusy = this.recordCount > 0;
      // The sync after a large batch never blocks, so it overlaps these replies and cannot overtake them.
      if (this.isBusy && isLarge) this.flush();
      else if (this.isBusy) setImmediate(() => this.flush());
      for (const waiter of batch.waiters ?? []) waiter();
      batch.waiters = null;
    });
  }
}

/** The file is filled with zeros first, so that fdatasync writes no metadata. Nothing reads it, so it wraps around. */
export function openLogFile(path: string): LogFile {
  const fd = openSync(path, 'w');
  const zeros = Buffer.alloc(PAGE_BYTES);
  for (let filled = 0; filled < FILE_BYTES;) filled += writeSync(fd, zeros);
  fdatasyncSync(fd);
  let position = 0;
  return {
    write(bytes: Buffer): void {
      if (position + bytes.length > FILE_BYTES) position = 0;
      position += writeSync(fd, bytes, 0, bytes.length, position);
    },
    sync(isBlocking: boolean, onDurable: () => void): void {
      if (isBlocking) {
        fdatasyncSync(fd);
        onDurable();
        return;
      }
      fdatasync(fd, (error) => {
        if (error) throw error;
        onDurable();
      });
    },
  };
}
