/**
 * Salvages the readable prefix of a corrupt snapshot: its nodes up to the first structural error. A single checksum
 * covers all of them, so there is no way to tell which of their bytes are corrupt.
 */
import type { Buffer } from 'node:buffer';
import type { Disk } from '#00-introduction/world.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import { ArchiveError, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { FileHeader } from '#05-jute/records/persistence.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { Adler32 } from '#20-data-files/io/adler32.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { SourceInputArchive } from '#20-data-files/io/source-input-archive.js';
import { SNAPSHOT_MAGIC, TERMINATOR } from '#20-data-files/snapshot-format.js';
import { ContentError, readSnapshotContents } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';

export interface ReadableNodes {
  readonly count: number;
  /** The end offset of the last readable node. */
  readonly endBytes: number;
  /** The highest zxid in their stats. */
  readonly latestZxid: Zxid;
}

/** @returns null if not even the root is readable */
export function findReadableNodes(source: ByteSource): ReadableNodes | null {
  const archive = new SourceInputArchive(source, MAX_STORED_BYTES);
  const paths = new Set<string>();
  let [endBytes, latestZxid] = [0, NO_ZXID];
  try {
    if (FileHeader.read(archive).magic !== SNAPSHOT_MAGIC) return null;
    const node = (path: string, _data: Buffer | null, _aclId: bigint, { mzxid, pzxid }: NodeZxids): void => {
      const isInOrder = path === '/' ? paths.size === 0 : path.startsWith('/') && paths.has(parentPath(path));
      if (!isInOrder || paths.has(path))
        throw new ContentError('bad-content', 'a node is duplicated or precedes its parent');
      paths.add(path);
      endBytes = archive.offsetBytes;
      for (const id of [mzxid, pzxid]) if (id > latestZxid) latestZxid = id;
    };
    readSnapshotContents(archive, { session() {}, acl() {}, node }, MAX_STORED_BYTES);
  } catch (error) {
    if (!(error instanceof ArchiveError || error instanceof ContentError)) throw error;
  }
  return paths.size === 0 ? null : { count: paths.size, endBytes, latestZxid };
}

interface NodeZxids {
  readonly mzxid: Zxid;
  readonly pzxid: Zxid;
}

/** Writes a snapshot that consists of the first `endBytes` of `source` and a new, valid seal. */
export function writeReadableNodes(source: ByteSource, endBytes: number, disk: Disk, path: string): void {
  const file = disk.open(path, 'create');
  try {
    const adler = new Adler32();
    const chunk = new Uint8Array(0x4_0000);
    let at = 0;
    while (at < endBytes) {
      const read = source.read(chunk.subarray(0, endBytes - at), at);
      if (read === 0) break;
      adler.update(chunk, 0, read);
      file.writeNow(chunk.subarray(0, read), at);
      at += read;
    }
    const trailer = new BinaryOutputArchive();
    trailer.writeString(TERMINATOR);
    adler.update(trailer.bytes(), 0, trailer.position);
    trailer.writeLong(BigInt(adler.value));
    trailer.writeString(TERMINATOR);
    file.writeNow(trailer.bytes(), at);
    file.syncNow();
  } finally {
    file.close();
  }
}
