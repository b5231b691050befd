/**
 * The log entries that wait for the next write.
 *
 * Serialized transactions are encoded only when their turn comes, a slice at a time. Behind a hung disk they then take no
 * memory beyond the bytes that the server holds anyway.
 */
import type { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/txn.js';
import { ENTRY_OVERHEAD_BYTES, encodeEntry, encodeSerializedEntry } from '#20-data-files/txn-log-format.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { Fifo } from '#runtime/fifo.js';

const INITIAL_BYTES = 0x1_0000;
const SLICE_BYTES = 0x10_0000;
/** A buffer that has grown beyond this is not reused. */
const MAX_REUSED_BUFFER_BYTES = 0x40_0000;

export class PendingEntries {
  private encoded = new BinaryOutputArchive(INITIAL_BYTES);
  /** Holds the result of the last `drainSlice`, which may still be on its way to the disk. */
  private inFlight = new BinaryOutputArchive(INITIAL_BYTES);
  private firstEncoded: Zxid | null = null;
  /** These come after the encoded ones. */
  private readonly serialized = new Fifo<LoggedTxn>();
  private serializedBytes = 0;

  /** Null when nothing is pending. */
  get firstZxid(): Zxid | null {
    return this.firstEncoded ?? this.serialized.peek()?.zxid ?? null;
  }

  /** How much the entries will take in the file. */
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

  /** Removes the oldest entries: at least one, but not necessarily all. @returns their bytes, valid until the next call */
  drainSlice(): Buffer {
    this.encodeUpTo(SLICE_BYTES);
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
