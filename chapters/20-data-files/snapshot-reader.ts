/**
 * A streaming snapshot reader that passes sessions, ACLs and nodes to a visitor. It never holds the entire file in
 * memory, and a corrupt count or length cannot make it allocate more than the file's size warrants.
 *
 * The checksum follows the nodes, so the visitor's input is unverified until `readSnapshot` returns. Load into a new
 * tree, and discard that tree on an error.
 */

import type { Buffer } from 'node:buffer';
import { DataNode, SHORT_DATA_BYTES } from '#01-data-model/data-node.js';
import { DIGEST_VERSION, type ZxidDigest } from '#01-data-model/digest/tree-digest.js';
import { ArchiveError, type BinaryInputArchive, DEFAULT_MAX_ELEMENT_BYTES } from '#04-serialization/binary-archive.js';
import { ACL, StatPersisted } from '#05-jute/records/data.js';
import { FileHeader } from '#05-jute/records/persistence.js';
import { type SessionId, sessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { SourceInputArchive } from '#20-data-files/io/source-input-archive.js';
import {
  fromSnapshotPath,
  LAST_ZXID_SECTION_BYTES,
  SNAPSHOT_MAGIC,
  TERMINATOR,
} from '#20-data-files/snapshot-format.js';

/** Receives the contents of a snapshot in file order: sessions, ACLs, then nodes with parents before children. */
export interface SnapshotVisitor {
  session(id: SessionId, timeoutMs: number): void;
  acl(aclId: bigint, acl: ACL[]): void;
  /** @param data a copy that the visitor may retain */
  node(path: string, data: Buffer | null, aclId: bigint, stat: StatPersisted): void;
}

/** A visitor for building a tree. It receives ready-made `DataNode`s, which is faster for millions of nodes. */
export interface SnapshotLoader extends Omit<SnapshotVisitor, 'node'> {
  treeNode(path: string, node: DataNode): void;
}

/** The optional sections after the nodes. */
export interface SnapshotSections {
  readonly digest: ZxidDigest | null;
  readonly lastProcessedZxid: Zxid | null;
}

export interface SnapshotOptions {
  /** The maximum accepted length of a string or of node data. Default: twice `jute.maxbuffer`, as in Apache. */
  readonly maxElementBytes?: number;
  /** The size of the read buffer. */
  readonly windowBytes?: number;
}

/** A corrupt or invalid snapshot. The message gives the location, the cause and the remedy. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
  readonly reason: 'not-a-snapshot' | 'end-of-data' | 'unreasonable-length' | 'bad-content' | 'checksum';
  readonly path: string;
  /** The offset in the decompressed file. */
  readonly offsetBytes: number;
  /** The cause and offset, without the remedy. */
  readonly detail: string;
  constructor(reason: SnapshotError['reason'], path: string, offsetBytes: number, detail: string) {
    super(
      `${path}: ${detail} (offset ${offsetBytes}). This snapshot is corrupt or not completely written. ` +
        'A server falls back to the next older snapshot and replays the logs from there. Leave the file in place, and ' +
        'run `zoowalk files check` to see whether that recovers everything.',
    );
    this.reason = reason;
    this.path = path;
    this.offsetBytes = offsetBytes;
    this.detail = `${detail} (offset ${offsetBytes})`;
  }
}

/**
 * @param source the decompressed file
 * @throws {SnapshotError} if the file is corrupt or is not a snapshot
 * @apache server.persistence.FileSnap#deserialize
 */
export function readSnapshot(
  source: ByteSource,
  visitor: SnapshotVisitor | SnapshotLoader,
  options: SnapshotOptions = {},
): SnapshotSections {
  const archive = new SourceInputArchive(source, options.maxElementBytes, options.windowBytes);
  try {
    const { magic } = FileHeader.read(archive);
    if (magic !== SNAPSHOT_MAGIC) {
      throw new ContentError('not-a-snapshot', `bad magic number 0x${(magic >>> 0).toString(16)}, expected ZKSN`);
    }
    readSnapshotContents(archive, visitor, options.maxElementBytes);
    verifySeal(archive);
    return readSections(archive);
  } catch (error) {
    if (error instanceof ArchiveError || error instanceof ContentError) {
      throw new SnapshotError(error.reason, source.path, archive.offsetBytes, error.message);
    }
    throw error;
  }
}

/**
 * Reads sessions, ACLs and nodes up to the terminator, without the header and seals. A leader sends its snapshot to a
 * learner in this form.
 *
 * @throws {ArchiveError | ContentError}
 * @apache server.util.SerializeUtils#deserializeSnapshot, server.DataTree#deserialize
 */
export function readSnapshotContents(
  archive: SourceInputArchive,
  visitor: SnapshotVisitor | SnapshotLoader,
  maxElementBytes = DEFAULT_MAX_ELEMENT_BYTES,
): void {
  for (let count = readCount(archive, 'sessions'); count > 0; count--) {
    visitor.session(sessionId(archive.readLong()), archive.readInt());
  }
  // An ACL arrived in a single request, so the request size limit bounds its number of entries.
  const maxEntries = Math.floor(maxElementBytes / MIN_ACL_BYTES);
  for (let count = readCount(archive, 'ACLs'); count > 0; count--) {
    const aclId = archive.readLong();
    const entryCount = readCount(archive, 'ACL entries', maxEntries);
    const acl: ACL[] = [];
    for (let i = 0; i < entryCount; i++) acl.push(ACL.read(archive));
    visitor.acl(aclId, acl);
  }
  for (let path = readPath(archive); path !== TERMINATOR; path = readPath(archive)) {
    if ('treeNode' in visitor) visitor.treeNode(fromSnapshotPath(path), readTreeNode(archive));
    else visitor.node(fromSnapshotPath(path), archive.readBuffer(), archive.readLong(), StatPersisted.read(archive));
  }
}

function readTreeNode(archive: SourceInputArchive): DataNode {
  const dataBytes = archive.peekInt();
  if (dataBytes < 0 || dataBytes > SHORT_DATA_BYTES) {
    return new DataNode(archive.readBuffer(), Number(archive.readLong()), StatPersisted.read(archive));
  }
  const start = archive.consumeView(4 + dataBytes + ACL_ID_AND_STAT_BYTES);
  return DataNode.fromSnapshot(archive.windowView, start + 4, dataBytes);
}

const ACL_ID_AND_STAT_BYTES = 68;

/** The bytes are well-formed Jute, but not a valid snapshot. */
export class ContentError extends Error {
  override readonly name = 'ContentError';
  readonly reason: 'not-a-snapshot' | 'bad-content' | 'checksum';
  constructor(reason: ContentError['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

/** The permissions and two string lengths. */
const MIN_ACL_BYTES = 12;
/** Just enough to tell whether more than a last-zxid section remains. */
const SECTION_LOOKAHEAD_BYTES = LAST_ZXID_SECTION_BYTES + 1;

/** The sections are distinguished by length. Any bytes after them belong to a later format version and are ignored. */
function readSections(archive: SourceInputArchive): SnapshotSections {
  let digest: ZxidDigest | null = null;
  let lastProcessedZxid: Zxid | null = null;
  const remaining = archive.countRemaining(SECTION_LOOKAHEAD_BYTES);
  if (remaining > 0 && remaining !== LAST_ZXID_SECTION_BYTES) {
    digest = readDigest(archive);
    verifySeal(archive);
  }
  if (archive.countRemaining(1) > 0) {
    lastProcessedZxid = zxid(archive.readLong());
    verifySeal(archive);
  }
  return { digest, lastProcessedZxid };
}

function readDigest(archive: SourceInputArchive): ZxidDigest {
  const id = zxid(archive.readLong());
  const version = archive.readInt();
  if (version >= DIGEST_VERSION) return { zxid: id, version, digest: archive.readLong() };
  const digits = archive.readString() ?? '0';
  if (!/^-?[0-9a-fA-F]{1,16}$/.test(digits)) throw new ContentError('bad-content', `invalid digest "${digits}"`);
  const magnitude = BigInt(`0x${digits.replace('-', '')}`);
  return { zxid: id, version, digest: BigInt.asIntN(64, digits.startsWith('-') ? -magnitude : magnitude) };
}

function verifySeal(archive: SourceInputArchive): void {
  const expected = archive.checksum;
  const actual = BigInt.asUintN(64, archive.readLong());
  if (actual !== BigInt(expected)) {
    const message = `checksum mismatch: stored 0x${actual.toString(16)}, computed 0x${expected.toString(16)}`;
    throw new ContentError('checksum', message);
  }
  const end = archive.readString();
  if (end !== TERMINATOR)
    throw new ContentError('bad-content', `expected "/" after the checksum, found ${JSON.stringify(end)}`);
}

function readPath(archive: BinaryInputArchive): string {
  const path = archive.readString();
  if (path === null) throw new ContentError('bad-content', 'a node has a null path');
  return path;
}

function readCount(archive: BinaryInputArchive, description: string, max = 0x7fff_ffff): number {
  const count = archive.readInt();
  if (count < 0 || count > max) throw new ContentError('bad-content', `invalid number of ${description}: ${count}`);
  return count;
}
