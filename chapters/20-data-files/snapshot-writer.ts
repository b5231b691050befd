/**
 * An incremental snapshot writer, which lets a server keep serving while it takes a snapshot. The caller writes some
 * nodes, calls `drain`, writes the returned bytes to disk, and repeats.
 *
 *     const writer = new SnapshotWriter();
 *     writer.writeHeader(sessions, acls);
 *     for (const node of tree) { writer.writeNode(…); if (writer.pendingBytes > 1 << 18) await write(writer.drain()); }
 *     writer.finish({ digest, lastProcessedZxid });
 *     await write(writer.drain());
 *
 * Invariant: the checksum in a seal covers all preceding bytes, in the order in which `drain` returned them.
 */
import type { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import { DataNode } from '#01-data-model/data-node.js';
import { DIGEST_VERSION, type ZxidDigest } from '#01-data-model/digest/tree-digest.js';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { ACL, StatPersisted } from '#05-jute/records/data.js';
import { FileHeader } from '#05-jute/records/persistence.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';
import { Adler32 } from '#20-data-files/io/adler32.js';
import { SNAPSHOT_DBID, SNAPSHOT_MAGIC, TERMINATOR, toSnapshotPath } from '#20-data-files/snapshot-format.js';
import { DATA_FILE_VERSION } from '#20-data-files/txn-log-format.js';

/** The optional sections after the nodes. Omit `lastProcessedZxid` to write the 3.8 format, although 3.8 ignores it. */
export interface SnapshotTrailer {
  /** Use `EMPTY_DIGEST` if no digest is available. Omit it if digests are disabled. */
  readonly digest?: ZxidDigest;
  /** Without `digest`, only some of Apache's readers accept it: see snapshot-format.ts. */
  readonly lastProcessedZxid?: Zxid;
}

export class SnapshotWriter {
  private readonly archive = new BinaryOutputArchive(0x1_0000);
  private readonly adler = new Adler32();
  /** The archive position up to which bytes have been added to the checksum. */
  private checksummedTo = 0;
  private phase: 'header' | 'nodes' | 'finished' = 'header';

  /** The number of bytes that `drain` would return. */
  get pendingBytes(): number {
    return this.archive.position;
  }

  /**
   * @param sessionTimeoutsMs the timeout of every session
   * @param acls the ACLs that nodes refer to, by ID
   */
  writeHeader(sessionTimeoutsMs: ReadonlyMap<SessionId, number>, acls: ReadonlyMap<bigint, readonly ACL[]>): void {
    invariant('snapshot-header-comes-first', this.phase === 'header');
    this.phase = 'nodes';
    FileHeader.write(this.archive, { magic: SNAPSHOT_MAGIC, version: DATA_FILE_VERSION, dbid: SNAPSHOT_DBID });
    writeSessions(this.archive, sessionTimeoutsMs);
    writeAclTable(this.archive, acls);
  }

  /**
   * Writes one node. Parents must precede their children, starting with the root.
   * @param path the ordinary path; the root is "/"
   */
  writeNode(path: string, data: Uint8Array | null, aclId: bigint, stat: StatPersisted): void {
    invariant('snapshot-nodes-between-header-and-trailer', this.phase === 'nodes');
    writeNode(this.archive, path, data, aclId, stat);
  }

  /** Writes the terminator and the trailer. Call `drain` once more afterward. */
  finish(trailer: SnapshotTrailer = {}): void {
    invariant('snapshot-is-finished-once', this.phase === 'nodes');
    invariant(
      'snapshot-digest-has-a-current-version',
      trailer.digest === undefined || trailer.digest.version >= DIGEST_VERSION,
    );
    this.phase = 'finished';
    this.archive.writeString(TERMINATOR);
    this.seal();
    if (trailer.digest) {
      this.archive.writeLong(trailer.digest.zxid);
      this.archive.writeInt(trailer.digest.version);
      this.archive.writeLong(trailer.digest.digest);
      this.seal();
    }
    if (trailer.lastProcessedZxid !== undefined) {
      this.archive.writeLong(trailer.lastProcessedZxid);
      this.seal();
    }
  }

  /**
   * Returns the bytes written since the last call. They are valid only until the next write, which reuses the buffer.
   */
  drain(): Buffer {
    this.updateChecksum();
    const bytes = this.archive.bytes();
    this.archive.reset();
    this.checksummedTo = 0;
    return bytes;
  }

  private seal(): void {
    this.updateChecksum();
    this.archive.writeLong(BigInt(this.adler.value));
    this.archive.writeString(TERMINATOR);
  }

  private updateChecksum(): void {
    this.adler.update(this.archive.bytes(), this.checksummedTo, this.archive.position);
    this.checksummedTo = this.archive.position;
  }
}

/** @apache server.util.SerializeUtils#serializeSnapshot */
export function writeSessions(archive: BinaryOutputArchive, sessionTimeoutsMs: ReadonlyMap<SessionId, number>): void {
  archive.writeInt(sessionTimeoutsMs.size);
  for (const [id, timeoutMs] of sessionTimeoutsMs) {
    archive.writeLong(id);
    archive.writeInt(timeoutMs);
  }
}

/** @apache server.ReferenceCountedACLCache#serialize */
export function writeAclTable(archive: BinaryOutputArchive, acls: ReadonlyMap<bigint, readonly ACL[]>): void {
  archive.writeInt(acls.size);
  for (const [aclId, acl] of acls) {
    archive.writeLong(aclId);
    archive.writeVector(acl, ACL.write);
  }
}

/** @apache server.DataTree#serializeNodeData */
export function writeNode(
  archive: BinaryOutputArchive,
  path: string,
  data: Uint8Array | null,
  aclId: bigint,
  stat: StatPersisted,
): void {
  archive.writeString(toSnapshotPath(path));
  archive.writeBuffer(data);
  archive.writeLong(aclId);
  if (stat instanceof DataNode) stat.writeStat(archive);
  else StatPersisted.write(archive, stat);
}
