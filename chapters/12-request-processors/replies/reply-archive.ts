/**
 * An output archive that refers to large buffers instead of copying them. Two hundred replies with the data of one 1 MB node
 * then cost 1 MB, and each still shows the node as it was when the read ran.
 *
 * Invariant: a buffer that is written here never changes afterward. `DataNode` guarantees that for its data.
 */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';

/** Up to this length, copying a buffer is cheaper than tracking a reference to it. */
const MAX_COPIED_BYTES = 0x1000;
/** Beyond this length, as in a multiRead of thousands of nodes, the lower copy threshold applies. */
const LONG_ARCHIVE_BYTES = 0x4_0000;
const MAX_COPIED_TO_LONG_ARCHIVE_BYTES = 0x100;

interface Reference {
  /** The offset in the copied bytes at which these bytes are inserted. */
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** `position` and `bytes()` cover only the copied bytes. `lengthBytes` and `chunks()` cover everything. */
export class ReplyArchive extends BinaryOutputArchive {
  referencedBytes = 0;
  private references: Reference[] = [];

  get lengthBytes(): number {
    return this.position + this.referencedBytes;
  }

  get maxCopiedBytes(): number {
    return this.position > LONG_ARCHIVE_BYTES ? MAX_COPIED_TO_LONG_ARCHIVE_BYTES : MAX_COPIED_BYTES;
  }

  override writeBuffer(value: Uint8Array | null): void {
    if (value === null) {
      this.writeInt(-1);
      return;
    }
    this.writeInt(value.length);
    this.writeImmutable(value);
  }

  /** Like `writeRaw`, for bytes that never change. */
  writeImmutable(bytes: Uint8Array): void {
    if (bytes.length <= this.maxCopiedBytes) {
      this.writeRaw(bytes);
      return;
    }
    this.references.push({ position: this.position, bytes });
    this.referencedBytes += bytes.length;
  }

  /** Discards what was written since `position` and `lengthBytes` had these values. */
  truncate(position: number, lengthBytes: number): void {
    this.position = position;
    while (this.lengthBytes > lengthBytes) this.referencedBytes -= (this.references.pop() as Reference).bytes.length;
  }

  /** Everything that was written, in order. The archive can be reused afterward. */
  *chunks(): IterableIterator<Uint8Array> {
    const copied = Buffer.from(this.bytes());
    let start = 0;
    for (const { position, bytes } of this.references) {
      if (position > start) yield copied.subarray(start, position);
      yield bytes;
      start = position;
    }
    if (copied.length > start) yield copied.subarray(start);
  }

  override reset(): void {
    super.reset();
    if (this.referencedBytes > 0) this.references = [];
    this.referencedBytes = 0;
  }
}
