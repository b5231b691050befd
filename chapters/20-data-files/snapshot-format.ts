/**
 * The snapshot file format. A snapshot stores the sessions and the data tree, so that recovery need not replay the log
 * before it. All numbers are big-endian.
 *
 *     file       FileHeader · sessions · acl table · node* · ustring "/" · seal
 *                [ zxid digest · seal ]  [ long lastProcessedZxid · seal ]
 *     header     int magic "ZKSN" · int version 2 · long dbid -1
 *     sessions   int count · ( long sessionId · int timeoutMs )*
 *     acl table  int count · ( long aclId · vector<ACL> )*
 *     node       ustring path · buffer data · long aclId · StatPersisted        parents before children
 *     digest     long zxid · int version 2 · long digest                        version 0 and 1: ustring of hex digits
 *     seal       long Adler-32 of all preceding bytes · ustring "/"
 *
 * The root's path is stored as "", because "/" terminates the node list. The writer and reader translate it, so their
 * callers always use "/".
 *
 * **Snapshots are fuzzy.** The tree keeps changing while it is written. The file reflects every transaction up to the
 * zxid in its name, and possibly some later ones. Replaying the log from that zxid yields the exact state.
 *
 * **The two optional sections** are not tagged. Apache's readers handle them as follows:
 *
 *     sections present        3.8                                     3.9
 *     neither                 accepts                                 accepts
 *     digest                  accepts                                 accepts
 *     digest, last zxid       accepts, ignores the last zxid          accepts
 *     last zxid only          misreads it as a digest, finds an       same as 3.8
 *                             invalid length and rejects the file
 *
 * The table assumes that digests are enabled, which is the default. With `digest.enabled=false`, 3.8 reads neither
 * section, and 3.9 reads the first section as the last zxid, so it rejects a file with a digest and accepts one
 * without. With digests disabled, Zoowalk therefore writes neither section, except for the last zxid of a backup.
 *
 * @apache server.persistence.FileSnap, server.persistence.SnapStream
 */
import { Buffer } from 'node:buffer';
import type { DiskFile } from '#00-introduction/world.js';
import { DIGEST_VERSION, type ZxidDigest } from '#01-data-model/digest/tree-digest.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { SnapshotCompression } from '#20-data-files/file-names.js';

/** "ZKSN" */
export const SNAPSHOT_MAGIC = 0x5a4b534e;
export const SNAPSHOT_DBID = -1n;

/** Terminates the node list and each seal. */
export const TERMINATOR = '/';
/** An 8-byte checksum and the length-prefixed string "/". */
export const SEAL_BYTES = 13;
export const LAST_ZXID_SECTION_BYTES = 8 + SEAL_BYTES;

/** The placeholder written when no digest is available. */
export const EMPTY_DIGEST: ZxidDigest = { zxid: zxid(0n), version: DIGEST_VERSION, digest: 0n };

/** A snapshot stores the root's path as the empty string. */
export const toSnapshotPath = (path: string): string => (path === '/' ? '' : path);
export const fromSnapshotPath = (path: string): string => (path === '' ? '/' : path);

type SizedSource = Pick<DiskFile, 'sizeBytes' | 'read'>;

/**
 * Checks whether the file ends like a complete snapshot, with the bytes 00 00 00 01 '/'. This is only a quick filter;
 * reading the snapshot detects all other corruption.
 *
 * @apache server.persistence.SnapStream#isValidSnapshot
 */
export function isValidSnapshotTail(file: SizedSource): boolean {
  const sizeBytes = file.sizeBytes();
  if (sizeBytes < MIN_SNAPSHOT_BYTES) return false;
  return hasBytesAt(file, SNAPSHOT_TAIL, sizeBytes - SNAPSHOT_TAIL.length);
}

/** Like `isValidSnapshotTail`, but for a compressed file it can check only the magic number. */
export function isPlausibleSnapshot(file: SizedSource): boolean {
  return detectCompression(file) !== 'none' || isValidSnapshotTail(file);
}

/** Zoowalk only: goes by the magic number, because a backup can have any name. Apache's readers go by the extension. */
export function detectCompression(file: Pick<DiskFile, 'read'>): SnapshotCompression {
  if (hasBytesAt(file, GZIP_MAGIC, 0)) return 'gz';
  return hasBytesAt(file, SNAPPY_MAGIC, 0) ? 'snappy' : 'none';
}

/** A smaller file has no room for a header and the final "/". */
const MIN_SNAPSHOT_BYTES = 10;
/** The last five bytes of a seal. */
export const SNAPSHOT_TAIL = Buffer.from([0, 0, 0, 1, 0x2f]);
const GZIP_MAGIC = Buffer.from([0x1f, 0x8b]);
export const SNAPPY_MAGIC = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0]);

function hasBytesAt(file: Pick<DiskFile, 'read'>, expected: Buffer, positionBytes: number): boolean {
  const actual = Buffer.alloc(expected.length);
  return file.read(actual, positionBytes) === expected.length && actual.equals(expected);
}
