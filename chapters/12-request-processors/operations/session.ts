import { Buffer } from 'node:buffer';
import { parentPath } from '#01-data-model/znode/node-path.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { recordDeletion } from '#12-request-processors/operations/delete.js';
import type { WriteOperation } from '#12-request-processors/operations/operation.js';

/**
 * Closes a session, at its client's request or because it has expired. The transaction lists the session's ephemeral
 * nodes, so that every server deletes the same nodes in the same order.
 */
export const closeSession: WriteOperation<null> = {
  kind: 'write',
  opcode: OpCode.closeSession,
  session: 'ends',
  isNeverThrottled: true,
  decode: () => null,
  prepare({ state, session, zxid }) {
    const paths = state.changes.ephemerals(session.id);
    for (const path of paths) {
      const parent = state.changes.require(parentPath(path));
      recordDeletion(state.changes, parent, state.changes.require(path), zxid);
    }
    state.sessions.setClosing(session.id);
    // Servers before 3.6 ignore the list, and no Apache server can read a very long one. Without it, each server
    // looks up the nodes itself.
    const includesPaths = state.closeSessionTxnEnabled && serializedBytes(paths) <= MAX_LIST_BYTES;
    return { type: OpCode.closeSession, record: includesPaths ? { paths2Delete: paths } : null };
  },
  writeReply() {},
};

/** Keeps the log entry within what Apache's server accepts with the default `jute.maxbuffer`. */
const MAX_LIST_BYTES = 0xf_0000;

const serializedBytes = (paths: readonly string[]): number =>
  paths.reduce((bytes, path) => bytes + 4 + Buffer.byteLength(path, 'utf8'), 0);

/** Issued by the server itself when a client connects without a session. */
export const createSession: WriteOperation<null> = {
  kind: 'write',
  opcode: OpCode.createSession,
  session: 'begins',
  isNeverThrottled: true,
  decode: () => {
    throw KeeperException.of(ErrorCode.Unimplemented);
  },
  prepare: ({ session }) => ({ type: OpCode.createSession, record: { timeOut: session.timeoutMs } }),
  writeReply() {},
};
