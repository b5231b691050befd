/**
 * The item encoding of Curator's DistributedQueue: a version number, then an opcode, a length and the bytes for each
 * item, and finally an EOF opcode. A node usually holds one item; `putMulti` stores several.
 *
 * @apache curator.ItemSerializer
 */
import { Buffer } from 'node:buffer';

const VERSION = 0x0001_0001;
const ITEM_OPCODE = 1;
const EOF_OPCODE = 2;

/** A one-byte opcode and a four-byte length. */
const ITEM_HEADER_BYTES = 5;

export function serializeCuratorItem(item: Uint8Array): Buffer {
  const header = Buffer.alloc(4 + ITEM_HEADER_BYTES);
  header.writeInt32BE(VERSION);
  header.writeUInt8(ITEM_OPCODE, 4);
  header.writeInt32BE(item.length, 5);
  return Buffer.concat([header, item, Buffer.from([EOF_OPCODE])]);
}

/** @returns null if `data` is not in Curator's format */
export function deserializeCuratorItems(data: Buffer): Buffer[] | null {
  if (data.length < 5 || data.readInt32BE() !== VERSION) return null;
  const items: Buffer[] = [];
  let offset = 4;
  while (data[offset] === ITEM_OPCODE && offset + ITEM_HEADER_BYTES <= data.length) {
    const start = offset + ITEM_HEADER_BYTES;
    const lengthBytes = data.readInt32BE(offset + 1);
    offset = start + lengthBytes;
    if (lengthBytes < 0 || offset > data.length) return null;
    items.push(data.subarray(start, offset));
  }
  return data[offset] === EOF_OPCODE ? items : null;
}
