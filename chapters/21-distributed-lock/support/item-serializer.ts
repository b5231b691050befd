/**
 * How Curator's DistributedQueue writes what is put into it: a version, then each item behind a 1 and its length, and a 2 at
 * the end. Mostly it is one item; `putMulti` puts several into one node.
 *
 * @apache curator.ItemSerializer
 */
import { Buffer } from 'node:buffer';

const VERSION = 0x0001_0001;
const ITEM = 1;
const END = 2;

/** What stands before an item: a 1, and its length. */
const HEAD_BYTES = 5;

export function writeCuratorItem(item: Uint8Array): Buffer {
  const head = Buffer.alloc(4 + HEAD_BYTES);
  head.writeInt32BE(VERSION);
  head.writeUInt8(ITEM, 4);
  head.writeInt32BE(item.length, 5);
  return Buffer.concat([head, item, Buffer.from([END])]);
}

/** @returns null when it is something else */
export function readCuratorItems(data: Buffer): Buffer[] | null {
  if (data.length < 5 || data.readInt32BE() !== VERSION) return null;
  const items: Buffer[] = [];
  let at = 4;
  while (data[at] === ITEM && at + HEAD_BYTES <= data.length) {
    const start = at + HEAD_BYTES;
    const lengthBytes = data.readInt32BE(at + 1);
    at = start + lengthBytes;
    if (lengthBytes < 0 || at > data.length) return null;
    items.push(data.subarray(start, at));
  }
  return data[at] === END ? items : null;
}
