/**
 * One number for a whole tree. Two servers that have applied the same transactions have the same digest; when they have
 * not, they hear of it with the next transaction, not when a client reads something strange a year later.
 *
 * Every node has a digest, the CRC-32 of its path, its data and its stat. The tree's digest is their sum (an "AdHash"),
 * so when a node changes, only that node has to be looked at: subtract what it was, add what it is. Not in it: the
 * lists that protect the nodes, and what lies below /zookeeper, where servers keep numbers of their own.
 *
 * A node that changes is only marked. What its digest is now may be known already (`setPrecalculated`): the first processor has
 * computed it to write it into the log. Otherwise it is computed when the tree's digest is asked for.
 *
 * Invariant: the sum holds the digest of each node that is in the tree and not marked, once.
 *
 * @apache server.DigestCalculator, server.util.AdHash, server.NodeHashMap
 */
import { Buffer } from 'node:buffer';
import type { DataNode } from '#01-data-model/data-node.js';
import {
  CRC32_START,
  finishCrc32,
  updateCrc32,
  updateCrc32ByAscii,
  updateCrc32ByInt,
  updateCrc32ByInts,
} from '#01-data-model/digest/crc32.js';
import { writeJuteString } from '#04-serialization/binary-archive.js';
import { longOf, lowerInt, upperInt } from '#04-serialization/long-halves.js';
import type { StatPersisted } from '#05-jute/records/data.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';

/** How Zookeeper 3.7 and later compute digests. Those of another version can't be compared. */
export const DIGEST_VERSION = 2;

/** What the tree's digest was, right after a transaction. */
export interface ZxidDigest {
  /** 0 in an empty digest: nothing is to be compared. */
  readonly zxid: Zxid;
  readonly version: number;
  readonly digest: bigint;
}

/** A power of two. */
const HISTORY_INTERVAL = 128;
const HISTORY_ENTRIES = 1024;
const EXCLUDED_PREFIX = '/zookeeper/';
/** So many nodes may be marked before they are computed unasked. */
const MAX_DIRTY_NODES = 4096;

export class TreeDigest {
  /** The digests after every 128th transaction, oldest first: to find out when two servers parted. */
  readonly history: ZxidDigest[] = [];
  /** Called when a digest that was given is not the one that the tree itself has computed. */
  onMismatch: (path: string) => void = () => {};
  /** A tree that was loaded from a fuzzy snapshot may be ahead of the transactions up to this one, so their digests differ. */
  fuzzyUntilZxid: Zxid = NO_ZXID;

  private readonly sum = new AdHash();
  private readonly dirtyNodes: DataNode[] = [];

  /** A node came into the tree. */
  onNodeAdded(node: DataNode): void {
    node.digest = null;
    this.markDirty(node);
  }

  /** A node of the tree has changed: called after the change. */
  onNodeChanged(node: DataNode): void {
    if (node.digest === null) return;
    this.sum.remove(node.digest);
    node.digest = null;
    this.markDirty(node);
  }

  /** A node has left the tree. */
  onNodeRemoved(node: DataNode): void {
    if (node.digest !== null) this.sum.remove(node.digest);
    node.digest = 0;
  }

  /**
   * A node's digest as somebody else has computed it. It is believed, but where the tree has computed it already: that
   * is so after every transaction that goes into the history.
   */
  setPrecalculated(node: DataNode, digest: number): void {
    if (node.digest === null) {
      node.digest = digest;
      this.sum.add(digest);
    } else if (node.digest !== digest) {
      this.onMismatch(node.path);
    }
  }

  /** What a node of the tree adds to the sum. */
  of(node: DataNode): number {
    if (node.digest === null) this.compute();
    return node.digest ?? 0;
  }

  /** The digest of the tree as it is now. */
  get value(): bigint {
    this.compute();
    return this.sum.value;
  }

  /** A sum of its own, to reckon on with. */
  copySum(): AdHash {
    this.compute();
    return this.sum.copy();
  }

  /** Keeps the digest for those who look for the moment when two servers parted. */
  onTxnApplied(zxid: Zxid): void {
    if ((lowerInt(zxid) & (HISTORY_INTERVAL - 1)) !== 0) return;
    this.history.push({ zxid, version: DIGEST_VERSION, digest: this.value });
    if (this.history.length > HISTORY_ENTRIES) this.history.shift();
  }

  private markDirty(node: DataNode): void {
    this.dirtyNodes.push(node);
    if (this.dirtyNodes.length >= MAX_DIRTY_NODES) this.compute();
  }

  private compute(): void {
    for (const node of this.dirtyNodes) {
      if (node.digest !== null) continue;
      node.digest = digestOf(node);
      this.sum.add(node.digest);
    }
    this.dirtyNodes.length = 0;
  }
}

/**
 * A sum of node digests, of 64 bits. It goes round, like the long of Java, when a digest is removed that never was in
 * it.
 */
export class AdHash {
  private high = 0;
  private low = 0;

  /** @param digest as `nodeDigest` gives it: the 32 bits count without a sign */
  add(digest: number): void {
    this.low += digest >>> 0;
    if (this.low < TWO_POW_32) return;
    this.low -= TWO_POW_32;
    this.high = (this.high + 1) | 0;
  }

  remove(digest: number): void {
    this.low -= digest >>> 0;
    if (this.low >= 0) return;
    this.low += TWO_POW_32;
    this.high = (this.high - 1) | 0;
  }

  /** As a signed long, which is how it is written. */
  get value(): bigint {
    return longOf(this.high, this.low);
  }

  copy(): AdHash {
    const copy = new AdHash();
    copy.high = this.high;
    copy.low = this.low;
    return copy;
  }
}

const TWO_POW_32 = 0x1_0000_0000;

/**
 * The digest of one node.
 * @returns a signed int of 32 bits; 0 for what is not in the tree's digest
 */
export function nodeDigest(path: string, data: Uint8Array | null, stat: StatPersisted): number {
  if (path.startsWith(EXCLUDED_PREFIX)) return 0;
  return finishCrc32(updateStat(updatePathAndData(path, data), stat));
}

/** The same of a node in a tree, which has its numbers as bytes. */
function digestOf(node: DataNode): number {
  if (node.path.startsWith(EXCLUDED_PREFIX)) return 0;
  const shortDataCrc = node.checksumShortData(updatePath(CRC32_START, node.path));
  return finishCrc32(node.checksumStat(shortDataCrc ?? updatePathAndData(node.path, node.data)));
}

/** Mostly it is a parent's stat that has changed once more: what stands before it in the checksum is still known. */
function updatePathAndData(path: string, data: Uint8Array | null): number {
  if (data === newer.data && path === newer.path) return newer.crc;
  [newer, older] = [older, newer];
  if (data === newer.data && path === newer.path) return newer.crc;
  let crc = updatePath(CRC32_START, path);
  if (data !== null) crc = updateCrc32(crc, data, 0, data.length);
  newer.path = path;
  newer.data = data;
  newer.crc = crc;
  return crc;
}

/** The last two: a child that comes or goes, and its parent. */
let newer: { path: string | null; data: Uint8Array | null; crc: number } = { path: null, data: null, crc: 0 };
let older: typeof newer = { path: null, data: null, crc: 0 };

/** The root has no name: as the parent of "/x" it is what stands before the slash. */
function updatePath(crc: number, path: string): number {
  if (path === '/') return crc;
  const asciiCrc = updateCrc32ByAscii(crc, path);
  if (asciiCrc !== null) return asciiCrc;
  if (3 * path.length > pathBytes.length) pathBytes = Buffer.alloc(6 * path.length);
  return updateCrc32(crc, pathBytes, 0, writeJuteString(pathBytes, 0, path));
}

let pathBytes = Buffer.alloc(1024);

function updateStat(crcBefore: number, stat: StatPersisted): number {
  const { ctime, mtime } = stat;
  let crc = updateLong(crcBefore, stat.czxid);
  crc = updateLong(crc, stat.mzxid);
  crc = updateLong(crc, stat.pzxid);
  crc = updateCrc32ByInts(crc, upperHalf(ctime), ctime | 0);
  crc = updateCrc32ByInts(crc, upperHalf(mtime), mtime | 0);
  crc = updateCrc32ByInts(crc, stat.version, stat.cversion);
  crc = updateCrc32ByInts(crc, stat.aversion, upperInt(stat.ephemeralOwner));
  return updateCrc32ByInt(crc, lowerInt(stat.ephemeralOwner));
}

const updateLong = (crc: number, value: bigint): number => updateCrc32ByInts(crc, upperInt(value), lowerInt(value));

/** As an int, like the lower half: other numbers would need an object each. */
const upperHalf = (timeMs: number): number => Math.floor(timeMs / TWO_POW_32) | 0;
