/**
 * The buffer of log entries that are waiting for the next write.
 *
 * Serialized transactions are encoded as entries lazily, one slice at a time. While the disk is hung, they therefore
 * use no memory beyond the bytes that the server already holds.
 */
import type { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { ENTRY_OVERHEAD_BYTES, encodeEntry, encodeSerializedEntry } from '#20-data-files/txn-log-format.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { Fifo } from '#runtime/fifo.js';
import { threshold } from '#runtime/threshold.js';

const INITIAL_BYTES = 0x1_0000;
const SLICE_BYTES = 0x10_0000;
/** A buffer that has grown beyond this is not reused. */
const MAX_REUSED_BUFFER_BYTES = 0x40_0000;

export class PendingEntries {
  private encoded = new BinaryOutputArchive(INITIAL_BYTES);
  /** Holds the result of the last `drainSlice`, whose write may still be in flight. */
  private inFlight = new BinaryOutputArchive(INITIAL_BYTES);
  private firstEncoded: Zxid | null = null;
  /** These come after the encoded ones. */
  private readonly serialized = new Fifo<LoggedTxn>();
  private serializedBytes = 0;

  /** Null when nothing is pending. */
  get firstZxid(): Zxid | null {
    return this.firstEncoded ?? this.serialized.peek()?.zxid ?? null;
  }

  /** The size that the entries will have in the file. */
  get sizeBytes(): number {
    return this.encoded.position + this.serializedBytes;
  }

  add(transaction: Transaction): void {
    if (this.serializedBytes > 0) this.encodeUpTo(Number.POSITIVE_INFINITY);
    this.firstEncoded ??= transaction.header.zxid;
    encodeEntry(this.encoded, transaction);
  }

  addSerialized(txn: LoggedTxn): void {
    this.serialized.push(txn);
    this.serializedBytes += ENTRY_OVERHEAD_BYTES + txn.bytes.length;
  }

  /** Removes at least one of the oldest entries and returns their bytes, which are valid until the next call. */
  drainSlice(): Buffer {
    this.encodeUpTo(threshold(SLICE_BYTES));
    const { encoded, inFlight } = this;
    if (inFlight.capacityBytes > MAX_REUSED_BUFFER_BYTES) inFlight.replaceMemory(INITIAL_BYTES);
    else inFlight.reset();
    this.encoded = inFlight;
    this.inFlight = encoded;
    this.firstEncoded = null;
    return encoded.bytes();
  }

  private encodeUpTo(limitBytes: number): void {
    while (this.encoded.position < limitBytes) {
      const txn = this.serialized.shift();
      if (txn === undefined) return;
      this.serializedBytes -= ENTRY_OVERHEAD_BYTES + txn.bytes.length;
      this.firstEncoded ??= txn.zxid;
      encodeSerializedEntry(this.encoded, txn.bytes);
    }
  }
}
