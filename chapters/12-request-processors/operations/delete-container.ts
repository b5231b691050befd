import { parentPath } from '#01-data-model/node-path.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { recordDeletion } from '#12-request-processors/operations/delete.js';
import type { WriteOperation } from '#12-request-processors/operations/operation.js';

/**
 * Deletes an empty container or an expired TTL node. Only the server itself issues this request. The node is checked
 * again, because a child may have been created since the scan.
 */
export const deleteContainer: WriteOperation<{ readonly path: string }> = {
  kind: 'write',
  opcode: OpCode.deleteContainer,
  decode: () => {
    throw KeeperException.of(ErrorCode.Unimplemented);
  },
  prepare({ state, zxid }, { path }) {
    const node = state.changes.require(path);
    if (node.childCount > 0) throw KeeperException.of(ErrorCode.NotEmpty);
    const kind = state.tree.kind(node.ephemeralOwner);
    if (kind !== 'container' && kind !== 'ttl') throw KeeperException.of(ErrorCode.BadVersion);
    const parent = state.changes.require(parentPath(path));
    recordDeletion(state.changes, parent, node, zxid);
    return { type: OpCode.deleteContainer, record: { path } };
  },
  writeReply() {},
};
