/**
 * Loads only the part of a snapshot that given transactions touch, so that a tool can verify their digests with far
 * less memory than a server needs. A tree's digest is a sum over its nodes, so a single number can stand in for all
 * untouched nodes.
 */
import { DataNode } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { AdHash, nodeDigest, type ZxidDigest } from '#01-data-model/digest/tree-digest.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import { RESERVED_PATHS } from '#01-data-model/znode/reserved-paths.js';
import { OPEN_UNSAFE_ACL_ID } from '#03-acl/acl-cache.js';
import { NO_SESSION, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { readSnapshot, type SnapshotVisitor } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';

export interface PartialTree {
  /** Has no ACLs, because digests do not cover them. */
  readonly tree: DataTree;
  /** The contribution of the omitted nodes to the digest. */
  readonly omittedDigest: bigint;
  /** The digest recorded in the snapshot. */
  readonly digest: ZxidDigest | null;
}

/**
 * @param withSnapshot called twice: the first pass finds the ephemeral nodes of closed sessions, which no transaction
 * may name
 * @param zxid the zxid in the snapshot's file name
 * @throws {SnapshotError}
 */
export function readPartialTree(
  withSnapshot: <T>(use: (source: ByteSource) => T) => T,
  zxid: Zxid,
  transactions: Iterable<Transaction>,
): PartialTree {
  const read = (node: SnapshotVisitor['node']) =>
    withSnapshot((source) =>
      readSnapshot(source, { session() {}, acl() {}, node }, { maxElementBytes: MAX_STORED_BYTES }),
    );
  const touched = new PathFilter();
  for (const path of RESERVED_PATHS) touched.add(path);
  for (const { header, body } of transactions) {
    for (const path of pathsOf(body)) touched.add(path);
    if (body.type === OpCode.closeSession) touched.add(String(header.clientId));
  }
  read((path, _data, _aclId, { ephemeralOwner }) => {
    if (ephemeralOwner !== NO_SESSION && touched.mightContain(String(ephemeralOwner))) touched.add(path);
  });
  const tree = new DataTree({ extendedTypes: true });
  const omitted = new AdHash();
  const { digest } = read((path, data, _aclId, stat) => {
    const isNeeded = (path === '/' || (touched.mightContain(path) && tree.get(parentPath(path)))) && !tree.get(path);
    if (isNeeded) tree.restoreNode(path, new DataNode(data, OPEN_UNSAFE_ACL_ID, stat));
    else omitted.add(nodeDigest(path, data, stat));
  });
  tree.createReservedNodes();
  tree.lastProcessedZxid = zxid;
  return { tree, omittedDigest: omitted.value, digest };
}

function pathsOf(body: TxnBody): readonly string[] {
  if (body.type === OpCode.multi) return body.record.steps.flatMap(pathsOf);
  if (body.type === OpCode.closeSession) return (body.record?.paths2Delete ?? []).map((path) => path ?? '');
  return 'path' in body.record ? [body.record.path ?? ''] : [];
}

const FILTER_BITS = 2 ** 27;

/** A 16 MiB Bloom filter of paths, with one hash function. A false positive only keeps an extra node in memory. */
class PathFilter {
  private readonly bits = new Uint8Array(FILTER_BITS / 8);

  /** Adds a path and all of its ancestors. */
  add(path: string): void {
    let hash = FNV_OFFSET_BASIS;
    for (let i = 0; i <= path.length; i++) {
      if (i === path.length || path[i] === '/') (this.bits[byteIndexOf(hash)] as number) |= 1 << (hash & 7);
      hash = fnvStep(hash, path.charCodeAt(i));
    }
  }

  mightContain(path: string): boolean {
    let hash = FNV_OFFSET_BASIS;
    for (let i = 0; i < path.length; i++) hash = fnvStep(hash, path.charCodeAt(i));
    return ((this.bits[byteIndexOf(hash)] as number) & (1 << (hash & 7))) !== 0;
  }
}

/** FNV-1a is incremental, so hashing a path also yields the hashes of its ancestors. */
const FNV_OFFSET_BASIS = 0x811c_9dc5;
const fnvStep = (hash: number, code: number): number => Math.imul(hash ^ code, 0x0100_0193);
const byteIndexOf = (hash: number): number => (hash & (FILTER_BITS - 1)) >>> 3;
