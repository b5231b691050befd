import { Buffer } from 'node:buffer';
import { parentPath } from '#01-data-model/node-path.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { deletionRecord } from '#12-request-processors/operations/delete.js';
import type { WriteOperation } from '#12-request-processors/operations/operation.js';

/**
 * Ends a session: a client asked for it, or nobody has heard of the client for too long. The transaction names the
 * ephemeral nodes that go with it, so that every server deletes the same ones, in the same order.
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
      state.changes.addToChildCount(parent, zxid, -1);
      state.changes.add(deletionRecord(state.changes.require(path), zxid));
    }
    state.sessions.setClosing(session.id);
    // Without the list, each server deletes what it finds: servers before 3.6 can't read it, and none reads a very long one.
    const includesPaths = state.closeSessionTxnEnabled && serializedBytes(paths) <= MAX_LIST_BYTES;
    return { type: OpCode.closeSession, record: includesPaths ? { paths2Delete: paths } : null };
  },
  writeReply() {},
};

/** What Apache's servers believe of one entry, with the usual `jute.maxbuffer`. */
const MAX_LIST_BYTES = 0xf_0000;

const serializedBytes = (paths: readonly string[]): number =>
  paths.reduce((bytes, path) => bytes + 4 + Buffer.byteLength(path, 'utf8'), 0);

/** Asked for by the server itself, when a client that has no session connects. */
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
