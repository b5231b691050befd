import { parentPath } from '#01-data-model/znode/node-path.js';
import { isReservedPath } from '#01-data-model/znode/reserved-paths.js';
import { DeleteRequest } from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { type ChangeRecord, nextRecord } from '#12-request-processors/change-record.js';
import type { WriteOperation } from '#12-request-processors/operations/operation.js';
import { requirePath } from '#12-request-processors/operations/request-path.js';
import { nextVersion } from '#12-request-processors/operations/versions.js';
import type { OutstandingChanges } from '#12-request-processors/outstanding-changes.js';

export const deleteNode: WriteOperation<DeleteRequest> = {
  kind: 'write',
  opcode: OpCode.delete,
  decode: DeleteRequest.read,
  prepare({ state, identities, zxid }, request) {
    const path = requireDeletablePath(request.path);
    const parent = state.changes.require(parentPath(path));
    state.access.check(parent.acl, Perms.delete, identities);
    const node = state.changes.require(path);
    nextVersion(node.version, request.version);
    if (node.childCount > 0) throw KeeperException.of(ErrorCode.NotEmpty);
    recordDeletion(state.changes, parent, node, zxid);
    return { type: OpCode.delete, record: { path } };
  },
  writeReply() {},
};

/** Adds the outstanding changes of a deletion. */
export function recordDeletion(
  changes: OutstandingChanges,
  parent: Readonly<ChangeRecord>,
  node: Readonly<ChangeRecord>,
  zxid: Zxid,
): void {
  const { pzxid } = parent;
  changes.addToChildCount(parent, zxid, -1);
  // A parent from a backup can be ahead of this zxid. The tree then keeps its pzxid, so the predicted digest must too.
  if (pzxid > zxid) (changes.require(parent.path) as ChangeRecord).pzxid = pzxid;
  changes.add(deletionRecord(node, zxid));
}

/** Creates the change record for a node that the transaction `zxid` deletes. */
export function deletionRecord(node: Readonly<ChangeRecord>, zxid: Zxid): ChangeRecord {
  const record = nextRecord(node, zxid);
  record.exists = false;
  return record;
}

function requireDeletablePath(path: string | null): string {
  const requestedPath = requirePath(path);
  if (!requestedPath.includes('/') || requestedPath.includes('\0') || isReservedPath(requestedPath)) {
    throw KeeperException.of(ErrorCode.BadArguments);
  }
  return requestedPath;
}
