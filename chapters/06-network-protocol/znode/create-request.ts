/**
 * Reads a CreateRequest with a fast path: almost every request has the open ACL, which is recognized by its bytes
 * instead of being parsed.
 */
import { type BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { ACL } from '#05-jute/records/data.js';
import type { CreateRequest } from '#05-jute/records/proto.js';
import { OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';

/** @throws {ArchiveError} if the input is not a valid CreateRequest */
export function readCreateRequest(archive: BinaryInputArchive): CreateRequest {
  return { path: archive.readString(), data: archive.readBuffer(), acl: readAcl(archive), flags: archive.readInt() };
}

function readAcl(archive: BinaryInputArchive): ACL[] | null {
  return archive.skipIfNext(OPEN_BYTES) ? OPEN : archive.readVector(ACL.read);
}

/** Safe to share, because an ACL from a request is never mutated. */
const OPEN: ACL[] = [...OPEN_ACL_UNSAFE];

const OPEN_BYTES = encodeAcl(OPEN);

function encodeAcl(acl: readonly ACL[]): Uint8Array {
  const archive = new BinaryOutputArchive(64);
  archive.writeVector(acl, (to, entry) => ACL.write(to, entry));
  return Uint8Array.from(archive.bytes());
}
