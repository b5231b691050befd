/**
 * Writes the ACL in a reply to getACL. A long one is encoded once, and all replies share it: thousands of reads that wait
 * behind a write run without a pause, and another client can enlarge the ACL meanwhile.
 */
import type { Buffer } from 'node:buffer';
import type { AccessControl, Identities } from '#03-acl/access-control.js';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { ACL } from '#05-jute/records/data.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { ReplyArchive } from '#12-request-processors/replies/reply-archive.js';

const MIN_SHARED_BYTES = 0x1000;
const complete = new WeakMap<readonly ACL[], Buffer>();
const redacted = new WeakMap<readonly ACL[], Buffer>();

export function writeAcl(reply: BinaryOutputArchive, acl: ACL[], access: AccessControl, identities: Identities): void {
  const encodings = access.permits(acl, Perms.admin, identities) ? complete : redacted;
  let bytes = encodings.get(acl);
  if (bytes === undefined) {
    const archive = new BinaryOutputArchive();
    archive.writeVector([...access.redactFor(acl, identities)], ACL.write);
    bytes = archive.bytes();
    if (bytes.length >= MIN_SHARED_BYTES) encodings.set(acl, bytes);
  }
  if (reply instanceof ReplyArchive) reply.writeImmutable(bytes);
  else reply.writeRaw(bytes);
}
