import type { DataTree } from '#01-data-model/data-tree.js';
import { ttlMsOf } from '#01-data-model/znode/ephemeral-owner.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { StatPersisted } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { recordDeletion } from '#12-request-processors/operations/delete.js';
import type { WriteOperation } from '#12-request-processors/operations/operation.js';

/**
 * Deletes an empty container or an expired TTL node. Only the server itself issues this request. The node is checked
 * again, because it may have gained a child since the scan. Only Zoowalk also notices that it was set or created again.
 */
export const deleteContainer: WriteOperation<{ readonly path: string; readonly maxNeverUsedMs: number }> = {
  kind: 'write',
  opcode: OpCode.deleteContainer,
  decode: () => {
    throw KeeperException.of(ErrorCode.Unimplemented);
  },
  prepare({ state, zxid, timeMs }, { path, maxNeverUsedMs }) {
    const node = state.changes.require(path);
    if (node.childCount > 0) throw KeeperException.of(ErrorCode.NotEmpty);
    if (!isExpired(state.tree, node, timeMs, maxNeverUsedMs)) throw KeeperException.of(ErrorCode.BadVersion);
    const parent = state.changes.require(parentPath(path));
    recordDeletion(state.changes, parent, node, zxid);
    return { type: OpCode.deleteContainer, record: { path } };
  },
  writeReply() {},
};

/**
 * Whether a node without children is due for deletion.
 * @param maxNeverUsedMs how long a container may wait for its first child; 0 for no limit
 */
export function isExpired(tree: DataTree, node: StatPersisted, nowMs: number, maxNeverUsedMs: number): boolean {
  const kind = tree.kind(node.ephemeralOwner);
  const unchangedMs = nowMs - node.mtime;
  if (kind === 'ttl') return unchangedMs > ttlMsOf(node.ephemeralOwner);
  return kind === 'container' && (node.cversion > 0 || (maxNeverUsedMs !== 0 && unchangedMs > maxNeverUsedMs));
}
