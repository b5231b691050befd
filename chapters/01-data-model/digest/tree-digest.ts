/**
 * A checksum of the entire data tree. Two servers that have applied the same transactions have the same digest, so
 * divergence is detected at the next transaction instead of when a client eventually reads bad data.
 *
 * A node's digest is the CRC-32 of its path, data and stat. The tree's digest is the sum of all node digests (an
 * AdHash), so it can be updated incrementally: subtract the node's old digest and add the new one. ACLs are excluded,
 * as is everything below /zookeeper, where servers keep their own bookkeeping.
 *
 * A changed node is only marked dirty. Its new digest may already be known (`setPrecalculated`), because
 * `PrepRequestProcessor` computed it for the log. Otherwise it is computed when the tree's digest is read.
 *
 * Invariant: the sum includes the digest of every clean node in the tree exactly once.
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
import { MAX_SLAB_DATA_BYTES } from '#01-data-model/memory/slab.js';
import { writeJuteString } from '#04-serialization/binary-archive.js';
import type { StatPersisted } from '#05-jute/records/data.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { longOf, lowerInt, upperInt } from '#runtime/long-halves.js';

/** The digest algorithm of ZooKeeper 3.7 and later. Digests of different versions cannot be compared. */
export const DIGEST_VERSION = 2;

/** The tree's digest immediately after a transaction. */
export interface ZxidDigest {
  /** 0 marks an empty digest, which is not compared. */
  readonly zxid: Zxid;
  readonly version: number;
  readonly digest: bigint;
}

/** Must be a power of two. */
const HISTORY_INTERVAL = 128;
const HISTORY_ENTRIES = 1024;
const EXCLUDED_PREFIX = '/zookeeper/';
/** Dirty nodes are recomputed eagerly once there are this many. */
const MAX_DIRTY_NODES = 4096;

export class TreeDigest {
  /** The digest after every 128th transaction, oldest first. Used to find where two servers diverged. */
  readonly history: ZxidDigest[] = [];
  /** Called when a precalculated digest differs from the one that the tree computed itself. */
  onMismatch: (path: string) => void = () => {};
  /** A tree that was loaded from a fuzzy snapshot may be ahead of the transactions up to this one, so their digests differ. */
  fuzzyUntilZxid: Zxid = NO_ZXID;
  /** The first replayed transaction after which the tree had another digest than the log records. */
  firstMismatchZxid: Zxid | null = null;

  private readonly sum = new AdHash();
  private readonly dirtyNodes: DataNode[] = [];

  onNodeAdded(node: DataNode): void {
    node.digest = null;
    this.markDirty(node);
  }

  /** Call this after the change. */
  onNodeChanged(node: DataNode): void {
    if (node.digest === null) return;
    this.sum.remove(node.digest);
    node.digest = null;
    this.markDirty(node);
  }

  onNodeRemoved(node: DataNode): void {
    if (node.digest !== null) this.sum.remove(node.digest);
    node.digest = 0;
  }

  /**
   * Accepts a node digest that was computed elsewhere. It is trusted unless the tree has already computed that digest,
   * in which case the two are compared. That happens after every transaction that is recorded in the history.
   */
  setPrecalculated(node: DataNode, digest: number): void {
    if (node.digest === null) {
      node.digest = digest;
      this.sum.add(digest);
    } else if (node.digest !== digest) {
      this.onMismatch(node.path);
    }
  }

  /** A node's contribution to the sum. */
  of(node: DataNode): number {
    if (node.digest === null) this.compute();
    return node.digest ?? 0;
  }

  /** The current digest of the tree. */
  get value(): bigint {
    this.compute();
    return this.sum.value;
  }

  /** An independent copy of the sum, which the caller may update. */
  copySum(): AdHash {
    this.compute();
    return this.sum.copy();
  }

  /** Periodically records the digest in `history`. */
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
 * A 64-bit sum of node digests. Like a Java long, it wraps around, for example when a digest that was never added is
 * removed.
 */
export class AdHash {
  private high = 0;
  private low = 0;

  /** @param digest a result of `nodeDigest`, interpreted as an unsigned 32-bit int */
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

  /** The sum as a signed long, which is how it is serialized. */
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
 * Computes the digest of one node.
 * @returns a signed 32-bit int, or 0 if the path is excluded from the tree's digest
 */
export function nodeDigest(path: string, data: Uint8Array | null, stat: StatPersisted): number {
  if (path.startsWith(EXCLUDED_PREFIX)) return 0;
  return finishCrc32(updateStat(updatePathAndData(path, data), stat));
}

/** Like `nodeDigest`, but reads the stat directly from the node's slab record. */
function digestOf(node: DataNode): number {
  if (node.path.startsWith(EXCLUDED_PREFIX)) return 0;
  const shortDataCrc = node.checksumShortData(updatePath(CRC32_START, node.path));
  return finishCrc32(node.checksumStat(shortDataCrc ?? updatePathAndData(node.path, node.data)));
}

/** Caches the CRC of the path and data, because the most common change affects only a parent's stat. */
function updatePathAndData(path: string, data: Uint8Array | null): number {
  if (data === newer.data && path === newer.path) return newer.crc;
  [newer, older] = [older, newer];
  if (data === newer.data && path === newer.path) return newer.crc;
  newer.path = path;
  newer.data = data;
  newer.crc = crcOf(path, data);
  return newer.crc;
}

/** Two cache entries: one for a child that is created or deleted, and one for its parent. */
let newer: { path: string | null; data: Uint8Array | null; crc: number } = { path: null, data: null, crc: 0 };
let older: typeof newer = { path: null, data: null, crc: 0 };

function crcOf(path: string, data: Uint8Array | null): number {
  if (data === null) return updatePath(CRC32_START, path);
  const isLong = data.length > MAX_SLAB_DATA_BYTES;
  const cached = isLong ? longDataCrcs.get(data) : undefined;
  if (cached?.path === path) return cached.crc;
  const crc = updateCrc32(updatePath(CRC32_START, path), data, 0, data.length);
  if (isLong) longDataCrcs.set(data, { path, crc });
  return crc;
}

/** Short requests that take turns among several large parents must not each cost a pass over a parent's data. */
const longDataCrcs = new WeakMap<Uint8Array, { readonly path: string; readonly crc: number }>();

/** The root is hashed as the empty string, the part of "/x" before the slash. */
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

/** Truncated to an int, like the lower half, because V8 would box a larger number. */
const upperHalf = (timeMs: number): number => Math.floor(timeMs / TWO_POW_32) | 0;
