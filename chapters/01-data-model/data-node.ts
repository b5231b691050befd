/**
 * A znode: its data, ACL reference and stat. The field names match the StatPersisted record, so a node can be written
 * to a snapshot directly.
 *
 * The node's record is stored in a slab shared with other nodes: the stat fields in StatPersisted order, followed by
 * the data if it is at most 4 KiB. The getters decode the fields on demand.
 *
 * Invariant: a data buffer that has been returned to a caller is never modified. New data gets a new allocation.
 *
 * @apache server.DataNode
 */
import type { Buffer } from 'node:buffer';
import { updateCrc32 } from '#01-data-model/digest/crc32.js';
import { reportMemoryGrowth } from '#01-data-model/memory/memory-growth.js';
import { copyBytes, MAX_SLAB_DATA_BYTES, Slab, toUnpooledBuffer } from '#01-data-model/memory/slab.js';
import type { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { StatPersisted } from '#05-jute/records/data.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';

/** An intrusive doubly linked list in insertion order, so adding or removing a child takes constant time. */
interface ChildList {
  first: DataNode;
  last: DataNode;
  count: number;
  /** The total length of the children's paths. */
  pathCharacters: number;
  /** The nodes at any depth below the parent, and the total length of their data. */
  descendantCount: number;
  descendantDataBytes: number;
  /** The list that contains the parent. */
  outer: ChildList | null;
  /** See `encodedChildren`. */
  encoded: Buffer | null;
}

/** Byte offsets of the stat fields within a record. */
const CZXID = 0;
const MZXID = 8;
const CTIME = 16;
const MTIME = 24;
const VERSION = 32;
const CVERSION = 36;
const AVERSION = 40;
const EPHEMERAL_OWNER = 44;
const PZXID = 52;
const STAT_BYTES = 60;

/** Up to this length, data is copied and checksummed in place, which is faster than making a view of it. */
export const SHORT_DATA_BYTES = 256;

const TWO_POW_32 = 0x1_0000_0000;

/**
 * A cache of the views that `data` returned recently, since most clients read the same few nodes again and again. The key is
 * the record's slab and offset: a reference to the node would keep a discarded tree alive. The size is a power of two.
 */
const CACHED_VIEWS = 256;
const cachedSlabs: (Slab | null)[] = Array.from({ length: CACHED_VIEWS }, () => null);
const cachedOffsets = new Int32Array(CACHED_VIEWS);
const cachedViews: (Buffer | null)[] = Array.from({ length: CACHED_VIEWS }, () => null);

export class DataNode implements StatPersisted {
  /** The id of this node's ACL in the ACL cache. */
  aclId: number;
  /** This node's contribution to the tree digest (see `TreeDigest`), or null if it must be recomputed. */
  digest: number | null = null;
  /** Empty until the node is inserted into a tree. */
  path = '';

  private slab: Slab;
  /** The offset of the node's record in the slab. */
  private recordOffset: number;
  /** The data, or only its length if the data is in the slab. */
  private dataOrLength: Buffer | number | null;

  /** Null for a leaf, which most nodes are. */
  private childList: ChildList | null = null;
  /** The list that contains this node. */
  private siblings: ChildList | null = null;
  private previousSibling: DataNode | null = null;
  private nextSibling: DataNode | null = null;

  /**
   * @param stat null if the caller fills in the stat fields afterward
   * @param slabDataBytes how many bytes to reserve for data after the stat fields
   */
  constructor(data: Buffer | null, aclId: number, stat: StatPersisted | null, slabDataBytes = slabBytesOf(data)) {
    this.aclId = aclId;
    this.dataOrLength = slabDataBytes === NOT_IN_SLAB ? outsideSlab(data) : slabDataBytes;
    const recordBytes = STAT_BYTES + Math.max(slabDataBytes, 0);
    this.slab = Slab.withCapacity(recordBytes);
    this.recordOffset = this.slab.allocate(recordBytes);
    if (data !== null && slabDataBytes !== NOT_IN_SLAB) this.slab.bytes.set(data, this.recordOffset + STAT_BYTES);
    if (stat === null) return;
    this.czxid = stat.czxid;
    this.mzxid = stat.mzxid;
    this.ctime = stat.ctime;
    this.mtime = stat.mtime;
    this.version = stat.version;
    this.cversion = stat.cversion;
    this.aversion = stat.aversion;
    this.ephemeralOwner = stat.ephemeralOwner;
    this.pzxid = stat.pzxid;
  }

  /**
   * Builds a node with short data from its snapshot encoding: data · long aclId · StatPersisted. Copying the raw bytes
   * avoids decoding and re-encoding the stat, which matters when loading millions of nodes.
   * @param start the offset of the node's data in `source`
   */
  static fromSnapshot(source: DataView, start: number, dataBytes: number): DataNode {
    const aclOffset = start + dataBytes;
    const aclId = source.getInt32(aclOffset) * TWO_POW_32 + source.getUint32(aclOffset + 4);
    const node = new DataNode(null, aclId, null, dataBytes);
    copyBytes(source, start, node.slab.view, node.recordOffset + STAT_BYTES, dataBytes);
    copyBytes(source, aclOffset + 8, node.slab.view, node.recordOffset, STAT_BYTES);
    return node;
  }

  /** Writes the same bytes as `StatPersisted.write`, without decoding the fields. */
  writeStat(archive: BinaryOutputArchive): void {
    const { view } = this.slab;
    for (let offset = 0; offset < STAT_BYTES; offset += 4) archive.writeInt(view.getInt32(this.recordOffset + offset));
  }

  get data(): Buffer | null {
    const { dataOrLength, slab, recordOffset } = this;
    if (typeof dataOrLength !== 'number') return dataOrLength;
    const cacheIndex = cacheIndexOf(recordOffset);
    if (cachedSlabs[cacheIndex] === slab && cachedOffsets[cacheIndex] === recordOffset)
      return cachedViews[cacheIndex] as Buffer;
    const data = slab.bytes.subarray(recordOffset + STAT_BYTES, recordOffset + STAT_BYTES + dataOrLength);
    cachedSlabs[cacheIndex] = slab;
    cachedOffsets[cacheIndex] = recordOffset;
    cachedViews[cacheIndex] = data;
    return data;
  }

  set data(data: Buffer | null) {
    addToTotals(this.siblings, 0, (data?.length ?? 0) - this.dataLength);
    const dataBytes = slabBytesOf(data);
    if (data === null || dataBytes === NOT_IN_SLAB) {
      this.slab.release(this.recordBytes - STAT_BYTES);
      this.dataOrLength = outsideSlab(data);
      return;
    }
    this.moveRecord(STAT_BYTES + dataBytes, STAT_BYTES);
    this.slab.bytes.set(data, this.recordOffset + STAT_BYTES);
    this.dataOrLength = dataBytes;
  }

  get dataLength(): number {
    const { dataOrLength } = this;
    return typeof dataOrLength === 'number' ? dataOrLength : (dataOrLength?.length ?? 0);
  }

  /** How many bytes of its slab the node occupies. */
  get recordBytes(): number {
    return typeof this.dataOrLength === 'number' ? STAT_BYTES + this.dataOrLength : STAT_BYTES;
  }

  /** Marks the record as garbage, because the node has left its tree. The node stays readable. */
  release(): void {
    this.slab.release(this.recordBytes);
  }

  /** Moves the record to the current slab if its own slab is mostly garbage. */
  relocateIfSparse(): void {
    if (this.slab.isSparse) this.moveRecord(this.recordBytes, this.recordBytes);
  }

  /** Allocates a new record, and copies the first `bytesToCopy` of the old one into it. */
  private moveRecord(recordBytes: number, bytesToCopy: number): void {
    const { slab, recordOffset } = this;
    this.release();
    this.slab = Slab.withCapacity(recordBytes);
    this.recordOffset = this.slab.allocate(recordBytes);
    copyBytes(slab.view, recordOffset, this.slab.view, this.recordOffset, bytesToCopy);
  }

  /**
   * Updates a CRC-32 with the node's data.
   * @returns null if the data is not short; callers cache the checksums of long data
   */
  checksumShortData(crc: number): number | null {
    if (typeof this.dataOrLength !== 'number' || this.dataOrLength > SHORT_DATA_BYTES) return null;
    const start = this.recordOffset + STAT_BYTES;
    return updateCrc32(crc, this.slab.bytes, start, start + this.dataOrLength);
  }

  /** Updates a CRC-32 with the stat fields in digest order, in which pzxid comes third. */
  checksumStat(crc: number): number {
    const { recordOffset, slab } = this;
    const crcAfterZxids = updateCrc32(crc, slab.bytes, recordOffset, recordOffset + CTIME);
    const crcAfterPzxid = updateCrc32(crcAfterZxids, slab.bytes, recordOffset + PZXID, recordOffset + STAT_BYTES);
    return updateCrc32(crcAfterPzxid, slab.bytes, recordOffset + CTIME, recordOffset + PZXID);
  }

  get czxid(): Zxid {
    return this.getLong(CZXID) as Zxid;
  }

  set czxid(value: Zxid) {
    this.setLong(CZXID, value);
  }

  get mzxid(): Zxid {
    return this.getLong(MZXID) as Zxid;
  }

  set mzxid(value: Zxid) {
    this.setLong(MZXID, value);
  }

  get ctime(): number {
    return this.getTime(CTIME);
  }

  set ctime(timeMs: number) {
    this.setTime(CTIME, timeMs);
  }

  get mtime(): number {
    return this.getTime(MTIME);
  }

  set mtime(timeMs: number) {
    this.setTime(MTIME, timeMs);
  }

  get version(): number {
    return this.slab.view.getInt32(this.recordOffset + VERSION);
  }

  set version(value: number) {
    this.slab.view.setInt32(this.recordOffset + VERSION, value);
  }

  /** Counts only child creates. Clients see creates plus deletes; see `DataTree.stat`. */
  get cversion(): number {
    return this.slab.view.getInt32(this.recordOffset + CVERSION);
  }

  set cversion(value: number) {
    this.slab.view.setInt32(this.recordOffset + CVERSION, value);
  }

  get aversion(): number {
    return this.slab.view.getInt32(this.recordOffset + AVERSION);
  }

  set aversion(value: number) {
    this.slab.view.setInt32(this.recordOffset + AVERSION, value);
  }

  get ephemeralOwner(): SessionId {
    return this.getLong(EPHEMERAL_OWNER) as SessionId;
  }

  set ephemeralOwner(value: SessionId) {
    this.setLong(EPHEMERAL_OWNER, value);
  }

  get pzxid(): Zxid {
    return this.getLong(PZXID) as Zxid;
  }

  set pzxid(value: Zxid) {
    this.setLong(PZXID, value);
  }

  /** The children's names (not paths) in insertion order. */
  get children(): string[] {
    const names: string[] = [];
    const nameStart = this.path === '/' ? 1 : this.path.length + 1;
    for (let child = this.childList?.first ?? null; child !== null; child = child.nextSibling) {
      names.push(child.path.slice(nameStart));
    }
    return names;
  }

  get childCount(): number {
    return this.childList === null ? 0 : this.childList.count;
  }

  get descendantCount(): number {
    return this.childList?.descendantCount ?? 0;
  }

  /** The total length of the data of this node and its descendants. */
  get subtreeDataBytes(): number {
    return this.dataLength + (this.childList?.descendantDataBytes ?? 0);
  }

  /** The total length of the children's names. */
  get childNameCharacters(): number {
    const list = this.childList;
    if (list === null) return 0;
    return list.pathCharacters - list.count * (this.path === '/' ? 1 : this.path.length + 1);
  }

  /** The children's names as `encode` serializes them. The result is cached until a child is added or removed. */
  encodedChildren(encode: (names: string[]) => Buffer): Buffer {
    const list = this.childList;
    if (list === null) return encode([]);
    list.encoded ??= toUnpooledBuffer(encode(this.children));
    return list.encoded;
  }

  /** @param child must be a leaf, and not in any child list */
  addChild(child: DataNode): void {
    this.childList ??= newChildList(child, this.siblings);
    const list = this.childList;
    if (list.count > 0) {
      child.previousSibling = list.last;
      list.last.nextSibling = child;
    }
    list.last = child;
    list.count++;
    list.pathCharacters += child.path.length;
    list.encoded = null;
    child.siblings = list;
    addToTotals(list, 1, child.dataLength);
  }

  /** @param child must be a child of this node */
  removeChild(child: DataNode): void {
    const list = this.childList as ChildList;
    addToTotals(list, -1 - child.descendantCount, -child.subtreeDataBytes);
    child.siblings = null;
    if (child.childList !== null) child.childList.outer = null;
    const previous = child.previousSibling;
    const next = child.nextSibling;
    if (previous === null && next === null) this.childList = null;
    else if (previous === null) list.first = next as DataNode;
    else previous.nextSibling = next;
    if (next !== null) next.previousSibling = previous;
    else if (previous !== null) list.last = previous;
    list.count--;
    list.pathCharacters -= child.path.length;
    list.encoded = null;
    child.previousSibling = null;
    child.nextSibling = null;
  }

  private getLong(offset: number): bigint {
    return this.slab.view.getBigInt64(this.recordOffset + offset);
  }

  private setLong(offset: number, value: bigint): void {
    this.slab.view.setBigInt64(this.recordOffset + offset, value);
  }

  private getTime(offset: number): number {
    const { view } = this.slab;
    return view.getInt32(this.recordOffset + offset) * TWO_POW_32 + view.getUint32(this.recordOffset + offset + 4);
  }

  private setTime(offset: number, timeMs: number): void {
    const { view } = this.slab;
    view.setInt32(this.recordOffset + offset, Math.floor(timeMs / TWO_POW_32));
    view.setInt32(this.recordOffset + offset + 4, timeMs | 0);
  }
}

const newChildList = (first: DataNode, outer: ChildList | null): ChildList => ({
  first,
  last: first,
  count: 0,
  pathCharacters: 0,
  descendantCount: 0,
  descendantDataBytes: 0,
  outer,
  encoded: null,
});

/** Updates the totals of a list and of those above it, so that no request has to walk a subtree to measure it. */
function addToTotals(innermost: ChildList | null, count: number, dataBytes: number): void {
  for (let list = innermost; list !== null; list = list.outer) {
    list.descendantCount += count;
    list.descendantDataBytes += dataBytes;
  }
}

/** A record is longer than 32 bytes, so adjacent records map to different cache slots. */
const cacheIndexOf = (recordOffset: number): number => (recordOffset >>> 5) & (CACHED_VIEWS - 1);

const NOT_IN_SLAB = -1;

const slabBytesOf = (data: Buffer | null): number =>
  data !== null && data.length <= MAX_SLAB_DATA_BYTES ? data.length : NOT_IN_SLAB;

function outsideSlab(data: Buffer | null): Buffer | null {
  if (data === null) return null;
  reportMemoryGrowth(data.length);
  return toUnpooledBuffer(data);
}

/** The stat of a node created by transaction `zxid`. */
export function newStat(zxid: Zxid, timeMs: number, ephemeralOwner: SessionId): StatPersisted {
  return {
    czxid: zxid,
    mzxid: zxid,
    ctime: timeMs,
    mtime: timeMs,
    version: 0,
    cversion: 0,
    aversion: 0,
    ephemeralOwner,
    pzxid: zxid,
  };
}
